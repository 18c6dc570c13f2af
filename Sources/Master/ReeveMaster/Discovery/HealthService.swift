import GRPCCore
import GRPCProtobuf
import ReeveRuntime
import ReeveWire
import SwiftProtobuf
import Synchronization

/// gRPC's standard health service. It needs no token, and tells only whether a leader accepts calls.
///
/// A standby passes its connections on, so its address reports the health of the leader. While there is no
/// leader, a check waits until its deadline.
final class HealthService: RegistrableRPCService {
  private typealias Status = Grpc_Health_V1_HealthCheckResponse.ServingStatus

  static let check = MethodDescriptor(fullyQualifiedService: "grpc.health.v1.Health", method: "Check")
  static let watch = MethodDescriptor(service: check.service, method: "Watch")

  private let state = Mutex<(status: Status, watchers: [ObjectIdentifier: Outbox<Status>])>((.serving, [:]))

  /// Reports from now on that this master is about to exit.
  func stop() {
    state.withLock { state in
      state.status = .notServing
      for watcher in state.watchers.values { watcher.post(.notServing) }
    }
  }

  func registerMethods<Transport: ServerTransport>(with router: inout RPCRouter<Transport>) {
    for method in [Self.check, Self.watch] {
      router.registerHandler(
        forMethod: method,
        deserializer: ProtobufDeserializer<Grpc_Health_V1_HealthCheckRequest>(),
        serializer: ProtobufSerializer<Grpc_Health_V1_HealthCheckResponse>()
      ) { request, context in
        // The empty name means the whole master.
        let name = try await ServerRequest(stream: request).message.service
        let isKnown = try name.isEmpty || DescriptorIndex.shared.get().services.contains(name)
        guard isKnown || method == Self.watch else {
          throw RPCError(code: .notFound, message: "service not found")
        }
        return StreamingServerResponse { writer in
          if method == Self.watch {
            try await self.sendChanges(isKnown: isKnown, to: writer, context)
          } else {
            try await writer.write(.with { $0.status = self.state.withLock { $0.status } })
          }
          return [:]
        }
      }
    }
  }

  /// Sends the status and its changes until the call is cancelled, also for an unknown service.
  private func sendChanges(
    isKnown: Bool,
    to writer: RPCWriter<Grpc_Health_V1_HealthCheckResponse>,
    _ context: ServerContext
  ) async throws {
    let outbox = Outbox<Status>()
    state.withLock { state in
      outbox.post(isKnown ? state.status : .serviceUnknown)
      if isKnown { state.watchers[ObjectIdentifier(outbox)] = outbox }
    }
    defer { state.withLock { $0.watchers[ObjectIdentifier(outbox)] = nil } }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        defer { outbox.close() }
        try await context.cancellation.cancelled
      }
      defer { group.cancelAll() }
      while let changes = await outbox.next() {
        for status in changes { try await writer.write(.with { $0.status = status }) }
      }
    }
  }
}
