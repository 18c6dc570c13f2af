import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveWire

// Deletes the files of jobs on their nodes and in the object storage.
extension MasterRuntime {
  /// The maximum number of nodes that delete files at the same time.
  private static let deletionsMax = 100
  /// A node only moves the files. It deletes them later.
  private static let deletionTimeout = Duration.seconds(10)

  /// Deletes output, files and data of ended jobs.
  /// - Throws: `Refusal` if there was nothing to delete, or a node can't be reached.
  @concurrent func deleteFiles(of jobs: [JobID]) async throws(Refusal) {
    let addressesByNode = await nodeAddresses()
    // Virtual nodes share an address.
    let addresses = Dictionary(addressesByNode.filter { !$1.isEmpty }.map { ($1, $0) }, uniquingKeysWith: min)
    var jobsWithFiles: Set<JobID> = []
    // A new master doesn't know the address of a node before its rack has reported.
    var silent = Set(addressesByNode.filter { $1.isEmpty }.keys)
    await withTaskGroup(of: (String, JobID, Bool?).self) { group in
      var running = 0
      func handleAnswer(_ answer: (node: String, job: JobID, found: Bool?)?) {
        guard let answer else { return }
        if answer.found == true { jobsWithFiles.insert(answer.job) }
        if answer.found == nil { silent.insert(answer.node) }
      }
      for job in jobs {
        for (address, node) in addresses {
          if running < Self.deletionsMax { running += 1 } else { handleAnswer(await group.next()) }
          group.addTask { (node, job, await self.deleteFiles(of: job, at: address)) }
        }
      }
      for await answer in group { handleAnswer(answer) }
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
    guard let missingJob = jobs.first(where: { !jobsWithFiles.contains($0) }) else { return }
    let searchedText = "on any node that is up\(storage == nil ? "" : " or in the object storage")"
    throw Refusal(
      .notFound,
      "no files of job \"\(missingJob)\" found \(searchedText)",
      hint: "if `reeve nodes` shows a lost node, run the command again when it is back"
    )
  }

  /// - Returns: The jobs that had files in the object storage.
  @concurrent private func deleteStoredFiles(of jobs: [JobID]) async throws(Refusal) -> [JobID] {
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
  @concurrent private func deleteFiles(of job: JobID, at address: String) async -> Bool? {
    var options = callOptions
    options.timeout = Self.deletionTimeout
    var request = Reeve_V1_DeleteFilesRequest()
    request.job = job.text
    return try? await nodes.call(address) { [request, options] in
      try await $0.deleteFiles(request, options: options).found
    }
  }
}
