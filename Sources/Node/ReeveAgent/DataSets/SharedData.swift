import GRPCCore
import ReeveCloud
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire
import Synchronization

/// The shared directories of the machine. It also finds the files that launches read in the data sets of any node.
final class SharedData: Sendable {
  private typealias Reply = Reeve_V1_ResolveSharedReply

  private struct JobInput: Hashable {
    let job: JobID
    let input: DataName
  }

  let shares: [String: NodeDataSet]
  private let membership: AgentMembership
  /// A job keeps its versions, so its further tasks needn't ask the master.
  private let replies = Mutex<(byInput: [JobInput: Reply], files: Int)>(([:], 0))

  private static let keptFilesMax = 3 * Limits.dataNames
  private static let callsMax = 16

  /// - Throws: `Refusal` if a path isn't a directory, or if a name is used twice.
  init(_ options: AgentOptions) throws(Refusal) {
    var shares: [String: NodeDataSet] = [:]
    for option in options.shares {
      let share = NodeDataSet(SharedDirectory(set: option.set, path: option.directory, keptIn: options.data))
      guard shares.updateValue(share, forKey: option.set) == nil else {
        throw Refusal(
          .duplicate,
          field: "--share",
          "duplicate shared directory \(option.set.quoted)",
          hint: "give each directory its own name"
        )
      }
      // A file system that hangs doesn't stop the agent.
      let exists = try? ReservedThreads.wait {
        try await PathThreads.shared.run(on: option.directory, of: option.directory, within: .seconds(2)) {
          share.directory.exists
        }
      }
      guard option.directory.hasPrefix("/"), exists != false else {
        throw Refusal(
          .invalid,
          field: "--share",
          "\(option.directory.quoted) isn't a directory",
          hint: "use an absolute path, such as genomes=/data/genomes"
        )
      }
    }
    self.shares = shares
    membership = options.membership
  }

  /// Scans the data sets until the agent exits.
  func startScans(isIdle: @escaping @Sendable () -> Bool, post: @escaping @Sendable (AgentEvent) -> Void) {
    for (set, share) in shares {
      share.scanner.start(isIdle: isIdle, post: post) { [membership] inventory in
        var request = Reeve_V1_RecordDataSetRequest()
        request.node = membership.node
        request.set = set
        request.inventory = Reeve_V1_DataSetInventory(inventory)
        let reply = try? ReservedThreads.wait { [request] in
          try await membership.directory.call { try await $0.recordDataSet(request, options: callOptions) }
        }
        return reply != nil
      }
    }
  }

  /// Finds the files of a launch. A result after which the core asks again comes with a delay.
  @concurrent func find(_ inputs: [DataName], for spawn: AgentEffect.Spawn) async -> DataSetSearchResult {
    var result = DataSetSearchResult.pending
    do { result = try await search(inputs, for: spawn) } catch {
      // An outage of the masters fails no task.
      if let refusal = Refusal(error), ![.unavailable, .rateLimited].contains(refusal.code) {
        result = .unavailable("The shared inputs can't be found: \(refusal.text).")
      }
    }
    switch result {
    case .found, .missing: break
    case .pending, .unknown, .unavailable: try? await Task.sleep(for: .milliseconds(500))
    }
    return result
  }

  private func search(_ inputs: [DataName], for spawn: AgentEffect.Spawn) async throws -> DataSetSearchResult
  {
    var found = SharedInputs()
    for start in stride(from: 0, to: inputs.count, by: Self.inputsPerBatch) {
      let batch = Array(inputs[start...].prefix(Self.inputsPerBatch))
      for (input, reply) in try await resolve(batch, for: spawn) {
        switch reply.state {
        case .job: continue
        case .pending, .UNRECOGNIZED: return .pending
        case .unknown: return .unknown(input)
        case .unavailable: return .unavailable(reply.problem)
        case .missing: return .missing(reply.problem)
        case .found: break
        }
        guard try await add(reply, of: input, for: spawn.shared.user, to: &found) else {
          replies.withLock { $0.byInput[JobInput(job: spawn.fileID, input: input)] = nil }
          return .unavailable("The input \(input) keeps changing, or can't be read.")
        }
        guard found.local.count + found.remote.count <= Limits.dataNames else {
          return .missing(
            "With \(input), the task has more than \(Limits.dataNames) shared files. Select fewer."
          )
        }
      }
    }
    return .found(found)
  }

  /// This bounds the memory, because each input can have thousands of files.
  private static let inputsPerBatch = 64

  private func resolve(_ inputs: [DataName], for spawn: AgentEffect.Spawn) async throws -> [(DataName, Reply)]
  {
    var known: [(DataName, Reply)] = []
    var unknown: [DataName] = []
    for input in inputs {
      let reply = replies.withLock { $0.byInput[JobInput(job: spawn.fileID, input: input)] }
      if let reply, spawn.dataSetSearch.repeats == 0 {
        known.append((input, reply))
      } else {
        unknown.append(input)
      }
    }
    guard !unknown.isEmpty else { return known }
    let new = try await membership.directory.call { [self, unknown] directory in
      try await unknown.concurrentMap(atMost: Self.callsMax) { [self] input -> (DataName, Reply) in
        var request = Reeve_V1_ResolveSharedRequest()
        var options = callOptions
        request.node = membership.node
        request.task = spawn.task.rawValue
        request.attempt = spawn.attempt.rawValue
        request.input = input.description
        request.job = spawn.fileID.text
        options.timeout = .seconds(120)
        request.user = spawn.shared.user
        return (input, try await directory.resolveShared(request, options: options))
      }
    }
    replies.withLock { replies in
      for (input, reply) in new where reply.state == .found {
        if replies.files > Self.keptFilesMax { replies = ([:], 0) }
        replies.byInput[JobInput(job: spawn.fileID, input: input)] = reply
        replies.files += reply.files.count
      }
    }
    return known + new
  }

  /// - Returns: `false` if only this node had a file, and no longer has it.
  private func add(_ reply: Reply, of input: DataName, for user: String, to found: inout SharedInputs)
    async throws -> Bool
  {
    let copies = try? await shares[input.set]?.access(for: user) { share in
      reply.files.map { share.file(at: $0.path) }
    }
    for (i, wire) in reply.files.enumerated() {
      let file = SharedFile(wire: wire)
      let name = try DataName(set: input.set, path: wire.path)
      var checksum = file.checksum
      if let copy = copies?[i], copy.version == file.version || copy.stamp == file.version {
        checksum = copy.checksum
        if found.local.updateValue(copy.stamp, forKey: name) == nil {
          found.localBytes = found.localBytes.saturatingAdd(file.size)
        }
      } else {
        let addresses = wire.holders.filter { $0 < reply.addresses.count }.map { reply.addresses[Int($0)] }
        guard let checksum, !addresses.isEmpty else { return false }
        let item = DataItem(name: name.sharedVersion(checksum), size: file.size, checksum: checksum)
        found.remote[item.name] = DataLocation(item, at: addresses, isRemote: wire.remote)
      }
      // No file has this checksum, so the result of the task won't be reused.
      found.digest &+= name.digest(checksum ?? .zero)
    }
    found.inputs.insert(input)
    return true
  }

  /// The first of the node's own files that was changed, replaced or removed since it had its stamp.
  func firstChanged(among stamps: [DataName: UInt64], within deadline: Duration) async throws -> DataName? {
    for (set, names) in Dictionary(grouping: stamps.keys, by: \.set) {
      guard let directory = shares[set]?.directory else { return names.min() }
      let changed = try await PathThreads.shared.run(
        on: "\(directory.path)/",
        of: "checks in \(directory.path)",
        within: deadline
      ) {
        names.filter { !directory.isUnchanged($0.path, since: stamps[$0] ?? 0) }.min()
      }
      if let changed { return changed }
    }
    return nil
  }
}
