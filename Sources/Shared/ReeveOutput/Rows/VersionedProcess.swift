import ReeveAPI

/// A master, a rack scheduler or an agent in a list.
protocol VersionedProcess {
  var version: String { get }
  var outdated: Bool { get }
}

extension VersionedProcess {
  var versionFields: [Field] { [Field("version", .word(version)), Field("outdated", .flag(outdated))] }
  var versionCell: String { outdated ? "\(version) (outdated)" : Cell.word(version) }
}

extension Reeve_Api_V1_Master: VersionedProcess {}
extension Reeve_Api_V1_Rack: VersionedProcess {}
extension Reeve_Api_V1_Node: VersionedProcess {}
