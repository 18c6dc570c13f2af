package import ReeveModel
import SwiftProtobuf

/// Encodes a job for the archive or the journal.
package func encodeArchivedJob(_ job: ArchivedJob) throws -> [UInt8] {
  var wire = Reeve_V1_ArchivedJob()
  wire.parts = Reeve_V1_SnapshotJobs(job.parts)
  wire.isAddition = job.isAddition
  if let framework = job.framework { wire.framework = Reeve_V1_SnapshotFramework(framework) }
  wire.relatives = job.relatives.map { $0.rawValue }
  wire.resizedTemplates = job.resizedTemplates.map { Reeve_V1_ResizedTemplate($0) }
  wire.outputs = Reeve_V1_SnapshotOutputs(job.outputs)
  wire.repeats = Reeve_V1_RepeatColumns(job.repeats)
  wire.dataSetPins = job.dataSetPins.map { Reeve_V1_DataSetPins($0) }
  wire.cancellations = job.cancellations.map { Reeve_V1_CommandRecord($0) }
  wire.writes = job.writes.map { Reeve_V1_SnapshotNodeWrites($0) }
  return try wire.serializedBytes()
}

package func decodeArchivedJob(_ bytes: [UInt8]) throws -> ArchivedJob {
  try OwnRecords.read { try ArchivedJob(encoded: bytes) }
}

extension ArchivedJob {
  init(encoded bytes: [UInt8]) throws(WireError) {
    guard let wire = try? Reeve_V1_ArchivedJob(serializedBytes: bytes),
      wire.parts.jobs.count > (wire.isAddition ? 1 : 0)
    else {
      throw WireError("parts", "missing or damaged")
    }
    self.init(parts: try [SnapshotJob](wire: wire.parts))
    isAddition = wire.isAddition
    if wire.hasFramework { framework = try SnapshotFramework(wire: wire.framework) }
    relatives = wire.relatives.map { JobNumber($0) }
    for row in wire.resizedTemplates { resizedTemplates.append(try ResizedTemplate(wire: row)) }
    outputs = try OutputRecords(wire: wire.outputs)
    repeats = try [NumberedTask<RepeatRecord>](wire: wire.repeats)
    for row in wire.dataSetPins { dataSetPins.append(try DataSetPins(wire: row)) }
    for row in wire.cancellations { cancellations.append(try CommandRecord(wire: row)) }
    for row in wire.writes { writes.append(try SnapshotWrites(wire: row)) }
  }
}
