import ReeveModel

// Agents ask before they remove files of jobs.
extension ClusterState {
  /// - Parameters:
  ///   - ids: the jobs whose files an agent wants to remove.
  ///   - withInputs: whether the agent wants to remove their data, too.
  ///   - keptFor: the time for which files stay after the end of their job.
  ///   - now: the current time.
  /// - Returns: the jobs that need their files, with the reasons.
  func fileNeeds(of ids: [JobID], withInputs: Bool, keptFor: TimeSpan, at now: WallTime) -> FileNeeds {
    var needs = FileNeeds(keptFor: keptFor)
    needs.hasSeveralUsers = jobs.users.countWithJobs > 1
    let inputs = withInputs && !ids.isEmpty ? inputSets() : []
    for id in ids {
      guard let job = jobs[files: id] else {
        // Uploaded files belong to no job.
        if inputs?.contains(id.text) ?? true { needs.inputs.append(id) } else { needs.unknown.append(id) }
        continue
      }
      let endedAt = jobs.lastUse(of: job)
      if endedAt == .none {
        needs.unfinished.append(id)
      } else if jobs.isInput(job, among: inputs) {
        needs.inputs.append(id)
      } else if endedAt.microseconds + keptFor.microseconds > now.microseconds {
        needs.recent.append(id)
      }
    }
    return needs
  }

  /// Rejects the deletion of files that tasks may still need. The runtime deletes the others.
  /// - Returns: the number of tasks in the jobs.
  func checkDeletion(of selectors: [TaskSelector]) throws(Refusal) -> Int {
    var count = 0
    let inputs = inputSets()
    for selector in selectors {
      let id = JobID(selector.job)
      guard let job = jobs[id] else { throw noJob(selector.job) }
      guard selector.isWholeJob else {
        throw Refusal(
          .invalid,
          field: "job",
          "\(selector.description.quoted) isn't a whole job",
          hint: "name only the job, because files are deleted for all of its tasks"
        )
      }
      guard jobs.ended(job) != .none else {
        throw Refusal(
          .conflict,
          field: "job",
          "job \"\(id)\" hasn't ended, so its files can't be deleted",
          hint: "wait for it, or run `reeve cancel \(fullName(ofJob: job))` first"
        )
      }
      guard inputs?.contains(jobs[job].spec.fileID.text) == false else {
        throw Refusal(
          .conflict,
          field: "job",
          "data of job \"\(id)\" is an input of tasks that haven't ended",
          hint: "wait for them, or cancel them first"
        )
      }
      count += jobs.counts(of: job).total
    }
    return count
  }

  /// The data sets that unfinished tasks read, and the uploads of schedules.
  ///
  /// `nil`: any, because some names aren't known before the start.
  func inputSets() -> Set<String>? {
    var sets = Set(schedules.uploads.keys)
    var unfinished = jobs.counts.unfinished
    // Most unfinished jobs are the newest ones.
    for i in jobs.jobs.indices.reversed() {
      guard unfinished > 0 else { break }
      let count = jobs.jobs[i].counts.unfinished
      guard count > 0 else { continue }
      unfinished -= count
      // Most jobs have no inputs. Reading `fileID` or a whole template would copy much of each.
      let templates = jobs.jobs[i].spec.templates
      let rows = templates.span
      for row in rows.indices where !rows[row].inputs.isEmpty {
        let id = jobs.jobs[i].spec.fileID
        for input in rows[row].inputs {
          let set = DataName.set(of: input, in: id)
          if set.contains("%") { return nil }
          sets.insert(set)
        }
      }
    }
    return sets
  }
}
