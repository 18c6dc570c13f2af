extension StringProtocol {
  /// The text without white space at its ends.
  var trimmed: String {
    var text = Substring(self).drop(while: \.isWhitespace)
    while text.last?.isWhitespace == true { text.removeLast() }
    return String(text)
  }

  var withoutFinalSlash: String { String(hasSuffix("/") ? dropLast() : self[...]) }

  /// Encodes all but the unreserved characters of RFC 3986, as SigV4 requires.
  func percentEncoded(keepingSlashes: Bool = false) -> String {
    var result = ""
    for byte in utf8 {
      switch Unicode.Scalar(byte) {
      case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": result.unicodeScalars.append(.init(byte))
      case "/" where keepingSlashes: result += "/"
      default: result += "%" + [byte].hexadecimal.uppercased()
      }
    }
    return result
  }
}

extension Sequence<UInt8> {
  var hexadecimal: String { map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }
}

extension [String: String] {
  /// The pairs as the query of a URL or as a form, sorted by name.
  var formEncoded: String {
    map { ($0.percentEncoded(), $1.percentEncoded()) }.sorted(by: <).map { "\($0)=\($1)" }
      .joined(separator: "&")
  }

  /// The first of these variables that is set and not empty.
  func setting(_ names: String...) -> String? { names.compactMap { self[$0] }.first { !$0.isEmpty } }
}
