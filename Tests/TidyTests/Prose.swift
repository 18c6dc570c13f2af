import Foundation

/// The sentences of a Markdown page, without code, tables and headings.
struct Prose {
  /// Only sentences with at least three words. Inline code counts as one word.
  let sentences: [[Substring]]

  init(_ page: MarkdownPage) {
    sentences = Self.paragraphs(in: page.linesOutsideCode).flatMap { Self.sentences(in: Self.plain($0)) }
      .filter { $0.count > 2 }
  }

  var wordCount: Int { sentences.reduce(0) { $0 + $1.count } }

  /// Describes each limit that the page misses. Pages with fewer than 300 words have no limits.
  ///
  /// - Parameter isGuide: The page must also speak to the reader.
  /// - Returns: One line for each missed limit, with the measured value.
  func missedLimits(isGuide: Bool) -> [String] {
    guard wordCount >= 300 else { return [] }
    let tokens = sentences.joined().flatMap(Self.tokens).map { $0.lowercased() }
    func perThousandWords(_ count: Int) -> Double { 1_000 * Double(count) / Double(wordCount) }
    func rate(of words: Set<String>) -> Double { perThousandWords(tokens.count(where: words.contains)) }
    func percent(_ isCounted: ([Substring]) -> Bool) -> Double {
      100 * Double(sentences.count(where: isCounted)) / Double(sentences.count)
    }
    let semicolons = perThousandWords(sentences.joined().joined().count { $0 == ";" })
    let vagueStarts = percent { Self.vagueStarts.contains($0[0].prefix(while: Self.isWordCharacter)) }
    let measures: [(name: String, value: Double, limit: ClosedRange<Double>)] = [
      ("what, who and similar words per 1,000 words", rate(of: Self.questionWords), 0...3),
      ("nobody, somebody and similar words per 1,000 words", rate(of: Self.vagueWords), 0...0),
      ("you and your per 1,000 words", rate(of: ["you", "your", "yours"]), (isGuide ? 8 : 0)...1_000),
      ("percent of sentences that start with What, So, That, There or similar", vagueStarts, 0...2),
      ("percent of sentences over 25 words", percent { $0.count > 25 }, 0...10),
      ("semicolons per 1,000 words", semicolons, 0...3),
    ]
    return measures.filter { !$0.limit.contains($0.value) }.map {
      "\($0.name): \(($0.value * 10).rounded() / 10), allowed: \($0.limit)"
    }
  }

  private static let questionWords: Set<String> = [
    "what", "who", "whom", "whose", "whoever", "whatever", "whichever",
  ]
  private static let vagueWords: Set<String> = [
    "nobody", "somebody", "anybody", "everybody", "whoever", "whatever",
  ]
  private static let vagueStarts: Set<Substring> = [
    "What", "Who", "Whom", "Whose", "Whoever", "Whatever", "So", "Such", "Of", "Where", "That", "There",
  ]

  private static func isWordCharacter(_ character: Character) -> Bool {
    character.isLetter || character.isNumber
  }

  private static func tokens(in word: Substring) -> [Substring] { word.split { !isWordCharacter($0) } }

  /// Joins the lines of each paragraph and list item.
  private static func paragraphs(in lines: [Substring]) -> [String] {
    let itemMark = /(?:[-*+]|\d+\.)\s+/
    var paragraphs = [""]
    for line in lines {
      let text = line.drop(while: \.isWhitespace)
      let last = paragraphs.count - 1
      if let item = text.prefixMatch(of: itemMark) {
        paragraphs.append(String(text[item.range.upperBound...]))
      } else if text.first.map({ "|#<!:{=".contains($0) }) ?? true {
        paragraphs.append("")
      } else if !line.hasPrefix("    ") || !paragraphs[last].isEmpty {
        paragraphs[last] += " " + text.drop { $0 == ">" || $0 == " " }
      }
    }
    return paragraphs.filter { !$0.isEmpty }
  }

  /// Replaces links by their text and inline code by one word, and removes emphasis.
  private static func plain(_ paragraph: String) -> String {
    paragraph.replacingOccurrences(of: #"!?\[([^\]]*)\]\([^)]*\)"#, with: "$1", options: .regularExpression)
      .replacingOccurrences(of: "`[^`]*`", with: "X", options: .regularExpression)
      .filter { $0 != "*" && $0 != "_" }
  }

  /// A sentence ends at `.`, `:`, `?` or `!` if a capital letter, a quote or a parenthesis follows.
  private static func sentences(in paragraph: String) -> [[Substring]] {
    var sentences: [[Substring]] = [[]]
    var mayEnd = false
    for word in paragraph.split(whereSeparator: \.isWhitespace) {
      let mayStart = word.first.map { ($0.isASCII && $0.isUppercase) || $0 == "\"" || $0 == "(" } ?? false
      if mayEnd && mayStart { sentences.append([]) }
      sentences[sentences.count - 1].append(word)
      mayEnd = word.last.map { ".:?!".contains($0) } ?? false
    }
    return sentences
  }
}
