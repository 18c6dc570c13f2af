import Glibc
package import ReeveModel

/// A regular expression for lines, with the syntax of `grep -E`.
package final class LinePattern: Sendable {
  // Only `regcomp` and `regfree` change it. `regexec` has a lock for its caches.
  nonisolated(unsafe) private let compiled: UnsafeMutablePointer<regex_t>

  /// - Throws: `invalid` if the text is no regular expression.
  package init(_ text: String, field: String) throws(Refusal) {
    let compiled = UnsafeMutablePointer<regex_t>.allocate(capacity: 1)
    let error = regcomp(compiled, text, REG_EXTENDED | REG_NOSUB)
    guard error == 0 else {
      var message = [CChar](repeating: 0, count: 256)
      regerror(error, compiled, &message, message.count)
      compiled.deallocate()
      let reason = String(decoding: message.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
      throw Refusal(
        .invalid,
        field: field,
        "invalid pattern \(text.quoted): \(reason)",
        hint: "write it as for `grep -E`, such as 'error|warning'"
      )
    }
    self.compiled = compiled
  }

  deinit {
    regfree(compiled)
    compiled.deallocate()
  }

  /// Returns whether a part of the line matches. Its last byte, the line end, isn't compared.
  package func matches(line: [UInt8]) -> Bool {
    line.withUnsafeBytes { line in
      // With `REG_STARTEND`, the text can contain zeros and needs no terminator.
      var range = regmatch_t(rm_so: 0, rm_eo: regoff_t(line.count - 1))
      let text = line.baseAddress?.assumingMemoryBound(to: CChar.self)
      return text.map { regexec(compiled, $0, 1, &range, REG_STARTEND) == 0 } ?? false
    }
  }
}
