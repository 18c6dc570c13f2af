import Foundation
import GRPCCore
import Logging
import ReeveCore
import ReeveNode
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Fetches files from other agents.
struct DataFetcher: Sendable {
  let store: DataStore
  let credentials: Credentials
  let log: Logger
  let post: @Sendable (AgentEvent) -> Void

  func fetch(_ item: DataItem, from address: String) {
    Task(name: "fetch", executorPreference: FileThreads.shared) { await run(item, address) }
  }

  @concurrent private func run(_ item: DataItem, _ address: String) async {
    do {
      try await receive(item, from: try Address(parsing: address))
      post(.fetched(item))
    } catch {
      let call = error as? RPCError
      let problem = call?.message ?? "\(error)"
      let isBusy = call?.code == .resourceExhausted
      log.log(
        level: isBusy ? .debug : .warning,
        "data fetch failed",
        metadata: ["name": "\(item.name)", "from": "\(address)", "reason": "\(problem)"]
      )
      post(.fetchFailed(item, from: address, problem, isBusy: isBusy))
    }
  }

  @concurrent private func receive(_ item: DataItem, from address: Address) async throws {
    var request = Reeve_V1_ReadDataRequest()
    request.name = item.name.description
    request.checksum = Data(item.checksum.bytes)
    request.offset = UInt64(store.partBytes(of: item))
    var options = callOptions
    options.timeout = FetchTimeouts.time(for: item.size)
    let (asked, limits) = (request, options)
    try await withChannel(to: address, .node, credentials: credentials) { channel in
      try await Reeve_V1_NodeFiles.Client(wrapping: channel).readData(asked, options: limits) { answer in
        try await FetchTimeouts.withoutSilence { heard in
          var file = try IncomingFile(item, in: store)
          var isExecutable = false
          for try await chunk in answer.messages {
            heard.value = BootClock.boot()
            try file.append([UInt8](chunk.data), at: Int64(clamping: chunk.offset))
            isExecutable = chunk.executable
          }
          try file.finish(isExecutable: isExecutable)
        }
      }
    }
  }
}
