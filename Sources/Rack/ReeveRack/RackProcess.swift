import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveModel
import ReeveRuntime

/// Runs a rack-scheduler process until SIGTERM.
@concurrent package func runRack(_ options: RackOptions) async throws {
  raiseFileLimit()
  let log = Logger(label: (["reeve.rack"] + options.names).joined(separator: "."))
  let process = RackProcess(log: log)
  let listener = makeListener(
    at: options.address,
    as: options.certificate,
    services: [NodeSessionService(process: process, token: options.token, masters: options.masters)],
    check: PeerCheck(log: log) { _ in [.process(.node)] }
  )
  try await withThrowingTaskGroup(of: Void.self) { group in
    let port = try await start(listener, in: &group)
    group.addTask { await waitForTermination() }
    group.addTask {
      let ownAddress = options.advertised ?? Address(host: options.address.host, port: port)
      await process.serve(options, reachedAt: ownAddress)
    }
    defer { group.cancelAll() }
    try await group.next()
    leaveSoon()
    listener.beginGracefulShutdown()
  }
}

/// The state that all racks of a process share. Each rack has its own core and its own stream to the master.
final class RackProcess: Sendable {
  let log: Logger
  /// The cluster of the racks. `nil`: no master has named it yet.
  let cluster = LatestValue<ClusterID>()
  let sessions = SequenceGenerator()
  let racks = ServedRacks()

  init(log: Logger) { self.log = log }

  /// Serves the racks of this process, and those that the master assigns.
  ///
  /// One additional stream always waits for the next assigned rack.
  @concurrent func serve(_ options: RackOptions, reachedAt ownAddress: Address) async {
    let (adoptions, adopted) = AsyncStream.makeStream(of: Void.self)
    await withDiscardingTaskGroup { group in
      for name in options.names {
        group.addTask {
          await RackSessionClient(.own(name), of: self, options, reachedAt: ownAddress).runUntilCancelled()
        }
      }
      adopted.yield()
      for await _ in adoptions {
        group.addTask {
          await RackSessionClient(.standby { adopted.yield() }, of: self, options, reachedAt: ownAddress)
            .runUntilCancelled()
        }
      }
    }
  }
}
