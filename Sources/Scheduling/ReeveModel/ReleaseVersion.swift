/// A release of Reeve. Formats have no numbers of their own, and change only with the minor version.
///
/// A master migrates the data of earlier versions when it opens it. CONTRIBUTING.md has the rules.
package struct ReleaseVersion: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The form in files, with three decimal digits for each part.
  package let number: UInt32

  /// The release of this program. The Python package has the same version.
  package static var current: ReleaseVersion { ReleaseVersion(0, 2, 0) }
  /// The first release. Later ones can decode all its records.
  package static var baseline: ReleaseVersion { ReleaseVersion(0, 1) }

  package init(number: UInt32) { self.number = number }

  package init(_ major: UInt32, _ minor: UInt32, _ patch: UInt32 = 0) {
    number = major * 1_000_000 + minor * 1_000 + patch
  }

  /// Parses `0.2` or `0.2.1`.
  package init?(_ text: String) {
    let words = text.split(separator: ".", omittingEmptySubsequences: false)
    let parts = words.compactMap { word in UInt32(word).flatMap { $0 < 1_000 && "\($0)" == word ? $0 : nil } }
    guard parts.count == words.count, (2...3).contains(parts.count) else { return nil }
    self.init(parts[0], parts[1], parts.count == 3 ? parts[2] : 0)
  }

  package var major: UInt32 { number / 1_000_000 }
  package var minor: UInt32 { number / 1_000 % 1_000 }
  /// The first release with the same minor version.
  package var series: ReleaseVersion { ReleaseVersion(major, minor) }
  /// Whether it has the formats and the protocol of this program.
  package var isCurrent: Bool { series == Self.current.series }

  /// Whether a text names a version before this program's minor one.
  package static func isOutdated(_ text: String) -> Bool {
    ReleaseVersion(text).map { $0 < current.series } ?? false
  }

  package var description: String { "\(seriesName).\(number % 1_000)" }
  /// The version without its patch, such as `0.2`.
  package var seriesName: String { "\(major).\(minor)" }

  package static func < (left: Self, right: Self) -> Bool { left.number < right.number }
}
