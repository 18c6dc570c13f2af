import ReeveModel

// Inputs of a submission that name files of other jobs.
extension Cluster {
  /// Rejects the inputs that their finished job hasn't written, and wouldn't write in a retry.
  /// - Returns: a warning if an unfinished job doesn't declare an input, or if the submission doesn't wait for it.
  func checkForeignInputs(of spec: JobSpec) throws(Refusal) -> [Refusal] {
    let fileID = state.fileID(ofNew: spec) ?? spec.id
    var budget = WorkBudget()
    var warnings = [Refusal]()
    for (i, template) in spec.templates.enumerated() {
      for input in template.inputs {
        guard let name = try? DataName(parsing: input, of: fileID), name.set != fileID.text,
          let head = state.head(ofSet: name.set), warnings.isEmpty || state.jobs.isOver(head),
          !state.hasWritten(name.path, in: head, &budget), !dataSetNames.contains(name.set)
        else { continue }
        let job = state.fullName(ofJob: head).quoted
        var field: String { "tasks[\(spec.taskTemplates.firstIndex(of: UInt32(i)) ?? 0)].inputs" }
        if state.declares(name.path, in: head, &budget) {
          // Any dependency may lead to that job through others.
          guard !state.jobs.isOver(head), spec.externalDependencies.isEmpty else { continue }
          let problem = "job \(job) hasn't written \(name.path.quoted) yet, so your task may fail without it"
          let hint = "to wait for that job, submit with --after \(state.fullName(ofJob: head).shellWord)"
          warnings.append(Refusal(.invalid, field: field, problem, hint: hint))
          continue
        }
        guard state.jobs.isOver(head) else {
          let problem = "job \(job) has no output \(name.path.quoted) yet, and doesn't declare one"
          warnings.append(
            Refusal(
              .invalid,
              field: field,
              problem,
              hint: "check the name, unless that job publishes the file"
            )
          )
          continue
        }
        let known = state.outputs.examplePath(in: head).map { "name a file such as \($0.quoted), or " } ?? ""
        throw Refusal(
          .invalid,
          field: field,
          "job \(job) has ended without the output \(name.path.quoted)",
          hint: "\(known)submit that job again with --output \(name.path.shellWord)"
        )
      }
    }
    return warnings
  }
}

// The paths can contain placeholders. Beyond the budget, the answers are `true`.
extension ClusterState {
  fileprivate func hasWritten(_ path: String, in head: JobNumber, _ budget: inout WorkBudget) -> Bool {
    let isWritten =
      path.utf8.contains(UInt8(ascii: "%"))
      ? outputs.hasPath(in: head) { Self.mayOverlap(path, $0, &budget) }
      : !outputs.writers(of: path, in: head, limit: 1, &budget).isEmpty
    return isWritten || budget.isExhausted
  }

  /// Whether a job declares a path for tasks that may still run.
  fileprivate func declares(_ path: String, in head: JobNumber, _ budget: inout WorkBudget) -> Bool {
    let isPlain = !path.utf8.contains(UInt8(ascii: "%"))
    for part in jobs.parts(of: head) where jobs[part].counts[.succeeded] < jobs[part].count {
      for template in jobs[part].spec.templates {
        guard budget.spend(items: 1) else { return true }
        let isDeclared = template.outputs.compactMap(PathPattern.ownPath).contains { output in
          guard isPlain, !output.utf8.contains(UInt8(ascii: "%")) else {
            return Self.mayOverlap(path, output, &budget)
          }
          return PathPattern(output).matches(path, &budget) || !budget.spend(items: 1)
        }
        if isDeclared { return true }
      }
    }
    return false
  }

  private static func mayOverlap(_ path: String, _ other: String, _ budget: inout WorkBudget) -> Bool {
    !budget.spend(items: 1) || PathPattern.mayOverlap(path, other, &budget)
  }
}
