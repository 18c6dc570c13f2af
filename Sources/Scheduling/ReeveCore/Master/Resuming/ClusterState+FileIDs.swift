import ReeveModel

extension ClusterState {
  /// The name for the files of a submission. `nil`: its ID.
  ///
  /// The ID serves only while the cluster has one user, an operator, and all of its jobs. Otherwise nodes could have
  /// files of an earlier job with this ID, or another user could mean a shared directory by it.
  func fileID(ofNew spec: JobSpec) -> JobID? {
    if spec.hasFiles { return spec.files.id }
    if let head = jobs[spec.id, of: spec.user] { return jobs[head].spec.files.id }
    guard !spec.id.isNumber else { return nil }
    guard jobs.hasGaps || jobs.ids.hasUsers(besides: spec.user) || limits[spec.user].isOrdinary else {
      return nil
    }
    // A restore raises the serial past the lost jobs.
    return spec.id.fileID(serial: jobs.ids.last + 1)
  }

  /// Adds the serial, the position, the file ID and the term that tell a new job and its files from earlier ones.
  func identified(_ job: SubmittedJob) -> SubmittedJob {
    var job = job
    if let id = fileID(ofNew: job.spec) { job.spec.files.id = id }
    job.term = term
    job.serial = jobs.ids.last + (job.spec.addition.isEmpty ? 1 : 0)
    if !job.spec.addition.isEmpty, let head = jobs[job.spec.id, of: job.spec.user] {
      job.position = jobs.counts(of: head).total
      job.spec.id = jobs[head].spec.id
    }
    return job
  }

  /// Replaces the job's ID in `JOB:PATH` by the name of its data set.
  func withFileID(_ input: String, of user: String) -> String {
    let set = DataName.set(of: input, in: JobID(""))
    guard let job = jobs[JobID(set), of: user] else { return input }
    return jobs[job].spec.fileID.text + input.dropFirst(set.count)
  }
}

extension Job {
  /// Changes the ID. The files keep their name.
  mutating func rename(to id: JobID) {
    let oldID = spec.id
    let fileID = spec.fileID
    for i in spec.externalDependencies.indices where spec.externalDependencies[i].job == oldID {
      spec.externalDependencies[i].job = id
    }
    spec.id = id
    spec.files.id = fileID
  }
}
