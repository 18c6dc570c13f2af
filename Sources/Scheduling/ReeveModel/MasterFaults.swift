/// The health of a master. Empty: it is healthy. A greater value is worse.
package struct MasterFaults: OptionSet, Hashable, Comparable, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  /// Its archive is damaged, or lacks jobs or results.
  package static let archive = Self(rawValue: 1)
  /// Its disk is nearly full, or rejects writes.
  package static let disk = Self(rawValue: 2)
  /// Its journal is damaged, or it can't follow the one in etcd.
  package static let journal = Self(rawValue: 4)
  package static let all: Self = [.archive, .disk, .journal]

  private static let parts: [(Self, String)] = [
    (.archive, "archive"), (.disk, "disk"), (.journal, "journal"),
  ]

  package init(names: [String]) { self.init(Self.parts.filter { names.contains($0.1) }.map { $0.0 }) }

  /// The names of the impaired parts, for users.
  package var names: [String] { Self.parts.filter { contains($0.0) }.map { $0.1 } }

  package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}
