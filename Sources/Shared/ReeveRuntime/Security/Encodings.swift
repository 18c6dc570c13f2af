import Foundation

extension Sequence<UInt8> {
  /// Two lower-case digits for each byte.
  package var hexadecimal: String {
    let digits = Array("0123456789abcdef".utf8)
    return String(decoding: flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
  }
}

// Base64 for URLs and command lines, without padding (RFC 4648, section 5).
extension [UInt8] {
  package var base64URL: String {
    let text = Data(self).base64EncodedData().filter { $0 != UInt8(ascii: "=") }
    return String(decoding: text.map(Self.swapAlphabet), as: UTF8.self)
  }

  package init?(base64URL text: some StringProtocol) {
    let padding = [UInt8](repeating: UInt8(ascii: "="), count: (4 - text.utf8.count % 4) % 4)
    guard let bytes = Data(base64Encoded: Data(text.utf8.map(Self.swapAlphabet) + padding)) else {
      return nil
    }
    self.init(bytes)
  }

  private static func swapAlphabet(_ byte: UInt8) -> UInt8 {
    switch Unicode.Scalar(byte) {
    case "+": UInt8(ascii: "-")
    case "-": UInt8(ascii: "+")
    case "/": UInt8(ascii: "_")
    case "_": UInt8(ascii: "/")
    default: byte
    }
  }
}
