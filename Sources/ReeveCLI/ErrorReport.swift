import ArgumentParser
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// A command line that cannot be understood, or a file that cannot be read.
package struct UsageError: Error, CustomStringConvertible {
  var message: String
  package init(_ message: String) { self.message = message }

  /// The argument parser prints this text if the value of an option causes the error.
  package var description: String { message }
}

/// The message and the exit status for an error.
struct ErrorReport {
  private var status: Int32
  private var code: String
  private var field = ""
  private var message: String
  private var hint = ""

  init(_ error: any Error) {
    if let error = error as? UsageError {
      (status, code, message) = (ExitStatus.usage, "usage", error.message)
    } else if let refusal = Refusal(error) {
      (status, code) = (ExitStatus.of(refusal), refusal.code.rawValue)
      (field, message, hint) = (refusal.field, refusal.message, refusal.hint)
    } else if Self.isFromParser(error) {
      // The parser's own codes follow sysexits.h. Only requested output, such as help, is a success.
      let succeeded = Reeve.exitCode(for: error).isSuccess
      (status, code) = (succeeded ? ExitStatus.done : ExitStatus.usage, "usage")
      message = Reeve.fullMessage(for: error)
    } else {
      (status, code, message) = (ExitStatus.reeveFailed, "internal", "\(error)")
    }
  }

  func report(asJSON: Bool) -> Int32 {
    if status == ExitStatus.done {
      StandardOutput.write(message + "\n")
      StandardOutput.flush()
    } else if asJSON {
      let fields = [
        Field("code", .text(code)), Field("field", .text(field)), Field("message", .text(plainMessage)),
        Field("hint", .text(hint)),
      ]
      StandardError.write(JSON.line(.object(fields)) + "\n")
    } else {
      let prefix = field.isEmpty || message.hasPrefix(field) ? "" : "\(field): "
      StandardError.write("reeve: \(prefix)\(Self.shown(plainMessage))\n")
      if !hint.isEmpty { StandardError.write("hint: \(Self.shown(hint))\n") }
    }
    return status
  }

  /// The message without the parser's prefix.
  private var plainMessage: String {
    message.hasPrefix("Error: ") ? String(message.dropFirst("Error: ".count)) : message
  }

  /// Escapes control characters, because the parser repeats words as they were typed. Otherwise they could
  /// move the terminal's cursor.
  private static func shown(_ message: String) -> String {
    message.unicodeScalars.reduce(into: "") { text, scalar in
      let isControl = scalar.properties.generalCategory == .control && scalar != "\n"
      text += isControl ? scalar.escaped(asASCII: true) : String(scalar)
    }
  }

  /// Whether errors are printed as JSON. This is a guess, because the arguments may be invalid.
  static func wantsJSON(_ arguments: [String]) -> Bool {
    let own = arguments.prefix { $0 != "--" }
    if own.contains("--json") || own.contains("-o=json") { return true }
    return zip(own, own.dropFirst()).contains { $0 == "-o" && $1.hasPrefix("json") }
  }

  private static func isFromParser(_ error: any Error) -> Bool {
    let code = Reeve.exitCode(for: error)
    return code.isSuccess || code == .validationFailure
  }
}
