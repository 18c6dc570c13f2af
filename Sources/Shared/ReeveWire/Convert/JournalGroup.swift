package import ReeveModel
import SwiftProtobuf

/// Encodes the entries of one turn for the journal and for standby masters.
package func encodeGroup(_ entries: [JournalEntry], at time: WallTime) throws -> [UInt8] {
  var group = Reeve_V1_JournalGroup()
  group.wallMicros = time.microseconds
  group.facts = entries.map { Reeve_V1_Fact($0) }
  return try group.serializedBytes()
}

/// The journal continues in a version that this program doesn't know.
package struct UnknownVersion: Error {
  package let version: ReleaseVersion
}

package func decodeGroup(_ bytes: [UInt8]) throws -> (entries: [JournalEntry], at: WallTime) {
  let group = try Reeve_V1_JournalGroup(serializedBytes: bytes)
  for i in group.facts.indices {
    let version = ReleaseVersion(number: group.facts[i].versionSet)
    if version > .current { throw UnknownVersion(version: version) }
  }
  return try OwnRecords.read {
    (
      entries: try parts("facts", group.facts, JournalEntry.init(wire:)),
      at: try WallTime("wall_micros", wire: group.wallMicros)
    )
  }
}
