import ReeveModel

// Slurm accepts dependencies on jobs that it doesn't know, and pairs arrays that differ.
extension ClusterState {
  /// The end of an array visits all pieces of its dependents in one turn. `sbatch` can't exceed this with one array.
  private static let piecesMax = 2 * SlurmVariable.arraySizeMax

  /// Drops Slurm's dependencies whose target doesn't exist. Those without two arrays apply to their whole target.
  /// - Returns: The job, and the first dropped dependency of its user.
  func resolvingSlurmDependencies(of spec: JobSpec) throws(Refusal) -> (
    spec: JobSpec, unknown: ExternalDependency?
  ) {
    guard spec.externalDependencies.contains(where: \.kind.followsSlurm) else { return (spec, nil) }
    var finder = TargetFinder(jobs: jobs, spec: spec)
    var kept: [ExternalDependency] = []
    var dropped: [ExternalDependency] = []
    var piecesLeft = Self.piecesMax
    for (i, external) in spec.externalDependencies.enumerated() {
      guard external.kind.followsSlurm else {
        kept.append(external)
        continue
      }
      var whole = external
      whole.kind.isEach = false
      do throws(Refusal) { _ = try finder.target(of: whole, i) } catch {
        guard error.code == .unknownDependency else { throw error }
        dropped.append(external)
        continue
      }
      let target = external.kind.isEach ? try? finder.target(of: external, i) : nil
      kept.append(try pairsArrays(external, with: target, in: spec, &piecesLeft) ? external : whole)
    }
    let metEntries = Set(dropped.filter(\.kind.isAlternative).map(\.entry))
    var spec = spec
    spec.externalDependencies = kept.filter { !$0.kind.isAlternative || !metEntries.contains($0.entry) }
    return (spec, dropped.first { !$0.kind.isImplied })
  }

  /// Whether a dependency connects two arrays.
  private func pairsArrays(
    _ external: ExternalDependency,
    with target: ExternalTarget?,
    in spec: JobSpec,
    _ piecesLeft: inout Int
  ) throws(Refusal) -> Bool {
    guard let target, jobs.has(target.job), let own = spec.array(ofEntry: Int(external.entry)) else {
      return false
    }
    let field = "tasks[\(external.entry)].after"
    guard let other = jobs.array(target) else {
      let problem = "an array can't be paired with the single task \(external.description.quoted)"
      throw Refusal(.invalid, field: field, problem, hint: "name the whole array, or use afterok")
    }
    for (array, counterpart) in [(own, other), (other, own)] {
      var start = 0
      while start < array.count {
        start = array.counterparts(of: start..<array.count, in: counterpart).elements.upperBound
        piecesLeft -= 1
        guard piecesLeft >= 0 else {
          throw Refusal(tooMany: "different indices", field: field, hint: "give the arrays the same step")
        }
      }
    }
    return true
  }
}

extension ExternalDependency {
  var unknownTargetWarning: Refusal {
    let problem = "job \(description.quoted) not found, so the dependency on it counts as met"
    return Refusal(.unknownDependency, field: "tasks[\(entry)].after", problem, hint: "check its number")
  }
}
