package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_ResourceChange {
  package init(_ change: ResourceChange) {
    func duration(_ micros: Int64) -> Google_Protobuf_Duration {
      Google_Protobuf_Duration(seconds: micros / 1_000_000, nanos: Int32(micros % 1_000_000) * 1_000)
    }
    self.init()
    if case .to(let millis) = change.cpuMillis { cpus = Double(millis) / 1_000 }
    if case .by(let millis) = change.cpuMillis { addedCpus = Double(millis) / 1_000 }
    if case .to(let bytes) = change.memory { memoryBytes = bytes }
    if case .by(let bytes) = change.memory { addedMemoryBytes = bytes }
    if case .to(let bytes) = change.disk { diskBytes = bytes }
    if case .by(let bytes) = change.disk { addedDiskBytes = bytes }
    if case .to(let micros) = change.time { timeLimit = duration(micros) }
    if case .by(let micros) = change.time { addedTimeLimit = duration(micros) }
    if let millis = change.gpuMillis { gpus = Double(millis) / 1_000 }
    if let count = change.nodes { nodes = Int32(clamping: count) }
    droppedConstraint = change.droppedConstraint ?? ""
  }
}
