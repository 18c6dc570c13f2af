/// Bytes from outside that should be text, such as a command-line argument or a file name.
///
/// Reeve keeps text as UTF-8. `String(cString:)` would silently replace other bytes and change the argument.
package struct ForeignText {
  package let bytes: [UInt8]

  package init(_ bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

  /// `nil`: the bytes aren't UTF-8.
  package var text: String? { String(validating: bytes, as: UTF8.self) }

  /// The bytes in quotes. Bytes that aren't UTF-8 appear as `\xe9`, which bash reads in `$'…'`.
  package var quoted: String {
    var quotedText = "\""
    var remainingBytes = bytes.prefix(Self.shownMax)[...]
    while let first = remainingBytes.first {
      let length = Self.length(first)
      if let character = String(validating: remainingBytes.prefix(length), as: UTF8.self) {
        // Drop the quotes.
        quotedText += character.quoted.dropFirst().dropLast()
        remainingBytes = remainingBytes.dropFirst(length)
      } else {
        quotedText += "\\x" + String(first, radix: 16)
        remainingBytes = remainingBytes.dropFirst()
      }
    }
    return quotedText + (bytes.count > Self.shownMax ? "…\"" : "\"")
  }

  /// Index of the first byte that isn't UTF-8. `nil`: all bytes are.
  package var firstForeignByte: Int? {
    var index = 0
    while index < bytes.count {
      let length = Self.length(bytes[index])
      guard String(validating: bytes[index...].prefix(length), as: UTF8.self) != nil else { return index }
      index += length
    }
    return nil
  }

  private static let shownMax = 120

  /// Number of bytes in the character that starts with `first`.
  private static func length(_ first: UInt8) -> Int {
    switch first {
    case 0xf0...: 4
    case 0xe0...: 3
    case 0xc0...: 2
    default: 1
    }
  }
}
