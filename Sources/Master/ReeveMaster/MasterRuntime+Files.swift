import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

// Deletes the files of jobs on their nodes and in the object storage.
extension MasterRuntime {
  /// The maximum number of nodes that delete files at the same time.
  private static let deletionsMax = 100
  /// A node only moves the files. It deletes them later.
  private static let deletionTimeout = Duration.seconds(60)

  /// Deletes output, files and data of ended jobs.
  /// - Throws: `Refusal` if a node can't be reached, or if no files were found while a node is lost.
  @concurrent func deleteFiles(of ids: [JobID]) async throws(Refusal) {
    var jobs: [JobCopy] = []
    for id in ids { jobs += await queryCore(copies) { .copiesWanted($0, .job(id, limit: 1)) }.value }
    let found = try await deleteFiles(named: Set(jobs.flatMap(\.deletable)))
    // The files of reused tasks are those of another job.
    let missing = jobs.first {
      $0.reusers.isEmpty && $0.spec.files.keptIDs.isEmpty && !found.contains($0.spec.fileID)
    }
    if let missingJob = missing?.spec.id, case .nodes(let allNodes) = await answer(.nodes),
      allNodes.contains(where: { $0.status.state == .lost })
    {
      let searchedText = "on any node that is up\(storage == nil ? "" : " or in the object storage")"
      throw Refusal(
        .notFound,
        "no files of job \"\(missingJob)\" found \(searchedText)",
        hint: "a lost node may have some; run the command again when it is back"
      )
    }
  }

  /// - Returns: Those file IDs that had files.
  @concurrent func deleteFiles(named jobs: Set<JobID>) async throws(Refusal) -> Set<JobID> {
    let names = Set(await livingNodes().keys)
    var (jobsWithFiles, silent) = await deleteFiles(of: jobs, on: names)
    // A node may have got a copy after its own deletion, and before that of the sender.
    if storage == nil, names.count > 1 {
      silent.formUnion(await deleteFiles(of: jobsWithFiles, on: names.subtracting(silent)).silent)
    }
    // The nodes come first, because they may still be copying.
    jobsWithFiles.formUnion(try await deleteStoredFiles(of: jobs))
    guard silent.isEmpty else {
      throw Refusal(
        .unavailable,
        "files may be left on unreachable nodes: \(silent.sorted().joined(separator: ", "))",
        hint: "run the command again when the nodes are back"
      )
    }
    return jobsWithFiles
  }

  /// - Returns: The jobs that had files on these nodes, and the nodes that haven't answered.
  @concurrent private func deleteFiles(of jobs: Set<JobID>, on names: Set<String>) async -> (
    found: Set<JobID>, silent: Set<String>
  ) {
    var jobsWithFiles: Set<JobID> = []
    var silent: Set<String> = []
    await withTaskGroup(of: (String, JobID, Bool?).self) { group in
      var running = 0
      func handleAnswer(_ answer: (node: String, job: JobID, found: Bool?)?) {
        guard let answer else { return }
        if answer.found == true { jobsWithFiles.insert(answer.job) }
        if answer.found == nil { silent.insert(answer.node) }
      }
      for job in jobs {
        for node in names {
          if running < Self.deletionsMax { running += 1 } else { handleAnswer(await group.next()) }
          group.addTask { (node, job, await self.deleteFiles(of: job, on: node)) }
        }
      }
      for await answer in group { handleAnswer(answer) }
    }
    return (jobsWithFiles, silent)
  }

  /// - Returns: The jobs that had files in the object storage.
  @concurrent private func deleteStoredFiles(of jobs: Set<JobID>) async throws(Refusal) -> [JobID] {
    guard let storage else { return [] }
    var jobsWithFiles: [JobID] = []
    do {
      for job in jobs where try await storage.delete(job) { jobsWithFiles.append(job) }
    } catch {
      throw Refusal(
        .unavailable,
        "files may be left in the object storage: \(error)",
        hint: "run the command again when the storage works"
      )
    }
    return jobsWithFiles
  }

  /// - Returns: Whether the node had files of the job. `nil`: it can't be reached.
  @concurrent private func deleteFiles(of job: JobID, on node: String) async -> Bool? {
    var options = callOptions
    options.timeout = Self.deletionTimeout
    var request = Reeve_V1_DeleteFilesRequest()
    request.job = job.text
    return try? await nodes.call(node) { [request, options] in
      try await $0.deleteFiles(request, options: options).found
    }
  }
}
