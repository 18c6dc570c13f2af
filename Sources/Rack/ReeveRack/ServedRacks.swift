import ReeveModel
import Synchronization

/// The runtime of each rack that this process serves. Nodes that connect are passed on to it.
final class ServedRacks: Sendable {
  private struct Service {
    var generation: Generation
    var runtime: RackRuntime
  }

  private let services = Mutex<[RackNumber: Service]>([:])

  subscript(rack: RackNumber) -> RackRuntime? { services.withLock { $0[rack]?.runtime } }

  /// Registers the runtime of an assigned rack, unless it has a newer one.
  ///
  /// A process can get the same rack twice, once by name and once as a standby. These assignments arrive on
  /// different streams, so the higher generation counts.
  func begin(_ runtime: RackRuntime, _ assignment: RackAssignment) {
    services.withLock { services in
      if let currentService = services[assignment.rack], currentService.generation > assignment.generation {
        return
      }
      services[assignment.rack] = Service(generation: assignment.generation, runtime: runtime)
    }
  }

  func end(_ runtime: RackRuntime, _ rack: RackNumber) {
    services.withLock { if $0[rack]?.runtime === runtime { $0[rack] = nil } }
  }
}
