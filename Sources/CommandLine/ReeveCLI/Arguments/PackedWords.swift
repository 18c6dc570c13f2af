/// Packs many words of a command line into one.
///
/// swift-argument-parser (1.8) copies the list of a repeated argument for each word that it adds. 10,000 words would cost
/// seconds. Packed words reach it as a single one.
enum PackedWords {
  /// No word of a command line can contain it.
  private static let mark: UInt8 = 0

  static func pack(_ words: some Sequence<String>) -> String {
    var bytes: [UInt8] = []
    for word in words {
      // The mark comes first, so that the packed word never looks like an option.
      bytes.append(mark)
      bytes.append(contentsOf: word.utf8)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// - Returns: `nil` for an ordinary word.
  static func unpack(_ word: String) -> [String]? {
    guard word.utf8.first == mark else { return nil }
    return word.utf8.dropFirst().split(separator: mark, omittingEmptySubsequences: false).map {
      String(Substring($0))
    }
  }
}

extension [String] {
  /// All words, with packed ones unpacked.
  var unpacked: [String] { flatMap { PackedWords.unpack($0) ?? [$0] } }
}

extension [Selector] {
  /// All selectors, with packed ones unpacked.
  var unpacked: [Selector] {
    flatMap { PackedWords.unpack($0.text)?.map { Selector(argument: $0) } ?? [$0] }
  }
}
