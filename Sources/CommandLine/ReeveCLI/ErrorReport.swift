import ArgumentParser
import Glibc
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// An error with its own next step, for the exit status `reeveFailed`.
protocol HintedError: Error {
  var message: String { get }
  var hint: String { get }
}

/// The message and the exit status for an error.
struct ErrorReport {
  private var status = ExitStatus.reeveFailed
  private var code = "internal"
  private var field = ""
  private var message: String
  private var hint = ""

  /// - Parameters:
  ///   - error: the reason why the command has ended. The parser also throws if help is requested.
  ///   - root: the root of all commands.
  ///   - words: the command line without the program's name.
  init(_ error: any Error, root: any ParsableCommand.Type, words: [String]) {
    let path = CommandPath(root, words)
    if let refusal = Refusal(error) {
      status = ExitStatus.of(refusal)
      code = refusal.code.rawValue
      field = ClusterClient.namingArgument(refusal).field
      message = refusal.message
      hint = refusal.hint
    } else if Reeve.exitCode(for: error).isSuccess {
      let text = root.fullMessage(for: error)
      let isShort = words.contains("-h") && !words.contains("--help")
      status = ExitStatus.done
      message = text.hasPrefix("OVERVIEW:") ? HelpText(path, isShort: isShort).text : text + "\n"
    } else if let error = error as? UsageError ?? UsageError(fromParser: error, in: path) {
      status = ExitStatus.usage
      code = "usage"
      field = error.field
      message = error.message
      hint = error.hint
    } else if let error = error as? any HintedError {
      message = error.message
      hint = error.hint
    } else {
      message = "\(error)"
    }
  }

  func report(asJSON: Bool) -> Int32 {
    if status == ExitStatus.done {
      StandardOutput.write(message)
      StandardOutput.flush()
    } else if asJSON {
      let fields = [
        Field("code", .text(code)), Field("field", .text(field)), Field("message", .text(message)),
        Field("hint", .text(hint)),
      ]
      StandardError.write(JSON.line(.object(fields)) + "\n")
    } else {
      let prefix = showsField ? "\(field): " : ""
      StandardError.notice(Self.escaped(prefix + message), hint: Self.escaped(hint))
    }
    return status
  }

  /// Whether the field tells the user anything. Some fields only name an argument that the message quotes.
  private var showsField: Bool {
    guard !field.isEmpty, !message.hasPrefix(field) else { return false }
    let isArgument = field == "task" || field == "data" || field.hasPrefix("nodes[") && field.hasSuffix("]")
    return !(isArgument && message.contains("\""))
  }

  /// Escapes control characters, because messages may repeat words as they were typed. Otherwise they could
  /// move the terminal's cursor.
  private static func escaped(_ message: String) -> String {
    message.unicodeScalars.reduce(into: "") { text, scalar in
      let isControl = scalar.properties.generalCategory == .control && scalar != "\n"
      text += isControl ? scalar.escaped(asASCII: true) : String(scalar)
    }
  }

  /// Whether errors are printed as JSON. This is a guess, because the arguments may be invalid.
  static func wantsJSON(_ arguments: [String]) -> Bool {
    let optionWords = arguments.prefix { $0 != "--" }
    if optionWords.contains("--json") || optionWords.contains("-o=json") { return true }
    return zip(optionWords, optionWords.dropFirst()).contains { $0 == "-o" && $1.hasPrefix("json") }
  }
}
