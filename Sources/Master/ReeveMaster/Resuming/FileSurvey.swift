import GRPCCore
import ReeveCloud
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveStorage
import ReeveWire

/// The outputs of a job and some inputs, as nodes and the object storage have them now.
struct FileSurvey: Sendable {
  /// `DataName.digest` of the inputs that exist. Those that tasks have written have bound names.
  private(set) var digests: [DataName: UInt64] = [:]
  private let runtime: MasterRuntime
  /// A node for each output. Originals take precedence over copies.
  private var outputs: [DataName: (item: DataItem, node: String)] = [:]
  private var stored: [ListedData] = []

  /// The number of nodes or objects that are asked at the same time.
  private static let callsMax = 64
  /// A message with this many files is below 4 MiB, even with the longest paths.
  private static let filesMax = 512

  private static var options: CallOptions {
    var options = callOptions
    options.timeout = .seconds(60)
    return options
  }

  /// - Throws: a refusal if a node or the storage doesn't answer. Otherwise a short outage would repeat tasks.
  init(of job: JobSpec, inputs: [DataName], in runtime: MasterRuntime) async throws(Refusal) {
    self.runtime = runtime
    let fileID = job.fileID
    let files = inputs.filter { !$0.isObject && !$0.mayBeShared }
    var versions: [DataItem] = []
    do {
      let nodes = await runtime.livingNodes().keys.sorted()
      let lists = try await nodes.concurrentMap(atMost: Self.callsMax) {
        try await Self.list(fileID, and: files, on: $0, runtime)
      }
      for (node, list) in zip(nodes, lists) {
        for held in list {
          let item = held.item
          versions.append(item)
          if item.name.set == fileID.text, !held.isCopy || outputs[item.name] == nil {
            outputs[item.name] = (item, node)
          }
        }
      }
      for (name, digest) in try await runtime.digests(ofShared: inputs.filter(\.mayBeShared)) {
        digests[name] = digest
      }
      if let storage = runtime.storage?.files {
        stored = try await storage.listData(of: fileID)
        let found = Set(versions.map(\.name))
        versions += try await storage.find(files.filter { !found.contains($0) })
      }
    } catch { throw Self.refusal(error) }
    let byName = Dictionary(grouping: files.isEmpty ? [] : versions, by: \.name)
    for name in files {
      guard let items = byName[name], items.allSatisfy({ $0 == items[0] }) else { continue }
      digests[name] = name.digest(items[0].checksum)
    }
    let objects = inputs.filter(\.isObject)
    for (name, digest) in zip(objects, await Self.digests(ofObjects: objects)) { digests[name] = digest }
  }

  /// The part of the evidence about outputs.
  var evidence: ResumePlan.Evidence {
    var evidence = ResumePlan.Evidence()
    if !stored.isEmpty { evidence.key = { StoredData.directory(of: $0) } }
    for name in outputs.keys { evidence.published[name.origin, default: []].insert(evidence.key(name.path)) }
    for file in stored { evidence.published[file.origin, default: []].insert(file.directory) }
    return evidence
  }

  /// Adds the files that some attempts have published to a new data set.
  /// - Returns: the jobs to which the object storage now refers.
  func link(_ attempts: Set<AttemptID>, into job: JobID) async throws(Refusal) -> [JobID] {
    let references = stored.filter { attempts.contains($0.origin) }
    let directories = Dictionary(grouping: references, by: \.origin).mapValues { Set($0.map(\.directory)) }
    let byNode = Dictionary(grouping: outputs.values.filter { attempts.contains($0.item.origin) }) { $0.node }
    do {
      try await runtime.storage?.files.link(references, into: job)
      try await Array(byNode).concurrentMap(atMost: Self.callsMax) { node, files in
        let groups = Dictionary(grouping: files.map { $0.item }) {
          directories[$0.origin]?.contains(StoredData.directory(of: $0.name.path)) == true
        }
        for (isStored, items) in groups {
          for start in stride(from: 0, to: items.count, by: Self.filesMax) {
            var request = Reeve_V1_LinkDataRequest()
            request.items = Reeve_V1_DataColumns(Array(items[start...].prefix(Self.filesMax)))
            request.job = job.text
            request.stored = isStored
            do {
              _ = try await runtime.nodes.call(node) { [request] in
                try await $0.linkData(request, options: Self.options)
              }
            } catch { throw Self.refusal(error, of: node) }
          }
        }
      }
    } catch { throw Self.refusal(error) }
    return Set(references.map(\.keeper)).sorted()
  }

  private static func list(_ job: JobID, and names: [DataName], on node: String, _ runtime: MasterRuntime)
    async throws -> [HeldData]
  {
    var files: [HeldData] = []
    for start in stride(from: 0, to: max(1, names.count), by: filesMax) {
      var request = Reeve_V1_ListDataRequest()
      request.job = start == 0 ? job.text : ""
      request.names = names[start...].prefix(filesMax).map(\.description)
      do {
        files += try await runtime.nodes.listData(request, on: node)
      } catch { if await !runtime.isGone(node: node) { throw refusal(error, of: node) } }
    }
    return files
  }

  /// Asks S3 for the versions of inputs. Empty: the master may not read them.
  private static func digests(ofObjects inputs: [DataName]) async -> [UInt64] {
    guard !inputs.isEmpty else { return [] }
    let s3 = S3Client(session: AWSSession(checkCommand: FileTrust.check(credentialProcess:)))
    let digests = try? await inputs.concurrentMap(atMost: callsMax) { input -> UInt64 in
      try await s3.objects(of: input).filter { !$0.isFolderMarker }.reduce(0) {
        try $0 &+ DataName($1, foundFor: input).digest(.zero)
      }
    }
    return digests ?? []
  }

  /// - Parameters:
  ///   - error: the error of a call.
  ///   - node: the node that was called. `nil`: the object storage.
  /// - Returns: the error for users.
  private static func refusal(_ error: any Error, of node: String? = nil) -> Refusal {
    let place = node.map { "on node \($0.quoted)" } ?? "in the object storage"
    return error as? Refusal
      ?? Refusal(
        .unavailable,
        field: "resume",
        "the files \(place) can't be reused now: \((error as? RPCError)?.message ?? "\(error)")",
        hint: node == nil ? "try again when it works" : "try again when `reeve nodes` shows it as up or lost"
      )
  }
}
