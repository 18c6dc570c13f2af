import Glibc
import ReeveModel

/// The words of the command line.
package enum CommandWords {
  /// - Returns: all words but the program's.
  /// - Throws: `UsageError` with the first word that isn't UTF-8.
  package static func read() throws(UsageError) -> [String] {
    var words: [String] = []
    words.reserveCapacity(Int(CommandLine.argc))
    // `CommandLine.arguments` would replace bytes that aren't UTF-8.
    for i in 1..<max(1, Int(CommandLine.argc)) {
      guard let word = CommandLine.unsafeArgv[i] else { break }
      let bytes = UnsafeRawBufferPointer(start: word, count: strlen(word))
      guard let text = String(validating: bytes, as: UTF8.self) else {
        throw notUTF8(ForeignText(bytes))
      }
      words.append(text)
    }
    return words
  }

  private static func notUTF8(_ word: ForeignText) -> UsageError {
    let escapedWord = word.quoted.dropFirst().dropLast()
    return UsageError(
      "the argument \(word.quoted) isn't UTF-8",
      hint: "rename the file, or let the task's shell write it: bash -c \"… $'\(escapedWord)' …\""
    )
  }
}
