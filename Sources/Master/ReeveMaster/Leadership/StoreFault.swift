import GRPCCore
import GRPCNIOTransportHTTP2
import Logging
import ReeveEtcd
import ReeveModel
import ReeveRuntime

extension EtcdStore {
  /// Runs a call of the leader, and ends it if etcd fails. Its change may still be written later.
  ///
  /// The call gets a task of its own, because a wait for the core can't be cancelled.
  func unlessFaulty<R: Sendable>(_ body: @escaping @Sendable () async throws -> R) async throws -> R {
    if let fault { throw fault }
    let result = Promise<Result<R, any Error>>()
    let call = Task(executorPreference: ConnectionBudget.current?.worker ?? UserWorker.ofList) {
      do { result.fulfill(.success(try await body())) } catch { result.fulfill(.failure(error)) }
    }
    let watch = Task {
      while (try? await Task.sleep(for: .milliseconds(500))) != nil {
        guard let fault else { continue }
        result.fulfill(.failure(fault))
        call.cancel()
      }
    }
    defer { watch.cancel() }
    return try await withTaskCancellationHandler {
      try await result.value.get()
    } onCancel: {
      call.cancel()
    }
  }

  /// Starts a server that answers every call with the fault of etcd, until the process ends.
  ///
  /// A standby forwards its clients there, because its proxy can't speak TLS.
  /// - Returns: Its address, on loopback. `nil`: it can't listen.
  func serveFault(_ token: Token, log: Logger) async throws -> Address? {
    let host = "127.0.0.1"
    let transport = makeListener(
      at: Address(host: host, port: 0),
      as: ProcessCertificate(.master, issuedBy: Authority(token)),
      services: [],
      check: PeerCheck(log: log, allowed: { _ in [] })
    ).transport
    Task {
      try? await transport.listen { stream, _ in
        let error = RPCError(
          fault ?? Refusal(.unavailable, field: "store", "etcd has just recovered", hint: "try again")
        )
        let status = Status(code: Status.Code(error.code), message: error.message)
        try? await stream.outbound.write(.status(status, error.metadata))
        await stream.outbound.finish()
      }
    }
    return await transport.listeningAddress?.ipv4.map { Address(host: host, port: $0.port) }
  }
}
