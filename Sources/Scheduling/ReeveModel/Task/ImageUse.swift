/// The driver that runs an attempt, and the version of the image that the attempt got.
package struct ImageUse: Hashable, Sendable {
  package let driver: String
  /// The digest that the driver printed. Empty: the task has no image, or the driver printed none.
  package let digest: String

  /// Maximum length of a digest in bytes. It is enough for SHA-512 with a prefix.
  package static let digestMax = 200

  /// Creates the value. Both texts are cut off at the first character that isn't part of a printable word.
  package init(driver: String, digest: String = "") {
    self.driver = Self.word(driver)
    self.digest = Self.word(digest)
  }

  private static func word(_ text: String) -> String {
    String(decoding: text.utf8.prefix(digestMax).prefix { $0 > 0x20 && $0 < 0x7f }, as: UTF8.self)
  }
}
