package import ReeveModel

/// A submitted script. The job contains its text, because nodes may not have the file.
package struct Script: Sendable {
  /// The interpreter in the first line: a path and at most one argument, as the kernel reads it.
  package var interpreter: [String]
  package var text: String
  /// The options in the script's comments.
  package var directives: ScriptDirectives

  /// The text travels in arguments. Linux usually allows 2 MiB for these and the variables together.
  package static let bytesMax = 3 << 19

  package static func isScript(_ bytes: [UInt8]) -> Bool { bytes.starts(with: "#!".utf8) }

  /// - Throws: a refusal that names the line.
  package static func read(_ bytes: [UInt8]) throws(Refusal) -> Script {
    guard bytes.count <= bytesMax else {
      throw Refusal(
        .tooLarge,
        "the script has \(bytes.count) bytes, but the limit is \(bytesMax)",
        hint: "put large parts into files that the nodes can read"
      )
    }
    guard let text = String(validating: bytes, as: UTF8.self), !bytes.contains(0) else {
      let index = bytes.firstIndex(of: 0) ?? ForeignText(bytes).firstForeignByte ?? 0
      throw Refusal(
        .syntax,
        "\(TextPosition(of: index, in: bytes)): invalid UTF-8 byte 0x\(String(bytes[index], radix: 16))",
        hint: "save the script as UTF-8, or put the program after `--`"
      )
    }
    let lines = ScriptLines(text)
    return Script(
      interpreter: try interpreter(lines.first),
      text: text,
      directives: try ScriptDirectives(lines)
    )
  }

  private static func interpreter(_ line: Substring) throws(Refusal) -> [String] {
    guard line.utf8.last != UInt8(ascii: "\r") else {
      throw Refusal(
        .syntax,
        "line 1: the script has Windows line endings",
        hint: "convert them with: sed -i 's/\\r$//' FILE"
      )
    }
    let words = line.dropFirst(2).split(maxSplits: 1) { $0 == " " || $0 == "\t" }
    guard let path = words.first, path.first == "/" else {
      throw Refusal(
        .syntax,
        "line 1: \(String(line).quoted) names no interpreter",
        hint: "use a line such as #!/bin/sh"
      )
    }
    let unparsed = words.dropFirst().first.map(\.trimmingBlanks) ?? ""
    return [String(path)] + (unparsed.isEmpty ? [] : [String(unparsed)])
  }
}

extension Script {
  /// The command that writes the script into the sandbox and runs it with its interpreter.
  ///
  /// Interpreters expect a file. With `-c`, standard input or a pipe, they may not find `$0` or the script's
  /// path, or commands in the script may read its text.
  ///
  /// The interpreter is started instead of the file, because the sandbox may be mounted with `noexec`. The
  /// file's name begins with a dot, so that `*` in the script doesn't match it. Agents delete `.reeve-*` when
  /// the task has ended.
  /// - Parameters:
  ///   - name: the file's name, which also begins the script's own messages.
  ///   - arguments: the arguments of the script.
  ///   - signal: the name of a signal that the script ignores, such as `USR1`. `nil`: none.
  ///   - input: the file on the node that is its standard input. `nil`: that of the task.
  ///   - isLiteral: whether texts that look like placeholders stay as they are.
  /// - Returns: a program and its arguments. The variable `REEVE_SANDBOX` must be set where it runs.
  package func command(
    name: String,
    arguments: [String],
    ignoring signal: String? = nil,
    input: String? = nil,
    isLiteral: Bool = false
  ) -> [String] {
    let trap = signal.map { "trap '' \($0); " } ?? ""
    let redirection = input.map { "exec <\($0.shellWord) || exit; " } ?? ""
    let parts = ScriptCall.parts(of: text)
    let line =
      ScriptCall.joining(parts.count) + trap + redirection + ScriptCall.line(hasOption: interpreter.count > 1)
    let words = [name] + parts + interpreter + arguments
    return writer + ["-c", line] + (isLiteral ? words.map(Placeholders.escaping) : words)
  }

  /// Turns a command that is one text into words. A first line `#!` chooses the interpreter.
  /// - Returns: the words that tasks can share in a template, and the others.
  package static func command(ofText text: String) throws(Refusal) -> (shared: [String], own: [String]) {
    guard text.utf8.starts(with: "#!".utf8) else { return (TextCommand.shell, [text]) }
    let lines = ScriptLines(text)
    guard lines.afterFirst.contains(where: { !$0.text.allSatisfy(\.isWhitespace) }) else {
      throw Refusal(
        .syntax,
        "the command has only the line \(String(lines.first).quoted)",
        hint: "put the script on the next lines, in YAML after `command: |`"
      )
    }
    let script = Script(
      interpreter: try interpreter(lines.first),
      text: text,
      directives: try ScriptDirectives(ScriptLines(""))
    )
    let words = script.command(name: "script", arguments: [])
    return ([words[0]], Array(words.dropFirst()))
  }

  /// The shell that writes the file.
  ///
  /// Other shells remove functions that Bash has exported, such as `module`, from the environment. With `-p`,
  /// Bash passes them on without reading them, and doesn't run the file in `BASH_ENV`.
  private var writer: [String] {
    let path = interpreter[0]
    if path.hasSuffix("/bash") { return [path, "-p"] }
    let program = interpreter.dropFirst().first?.split(separator: " ").first { $0.first != "-" }
    return path.hasSuffix("/env") && program == "bash" ? [path, "bash", "-p"] : ["/bin/sh"]
  }
}

/// The lines of a script, numbered as editors do.
struct ScriptLines {
  private let lines: [Substring]

  init(_ text: String) {
    // The text is split by bytes, because Swift treats the line end of Windows as one character.
    lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map {
      Substring($0)
    }
  }

  var first: Substring { lines.first ?? "" }

  /// All lines but the first.
  var afterFirst: some Sequence<(number: Int, text: Substring)> {
    lines.enumerated().lazy.dropFirst().map { (number: $0.offset + 1, text: $0.element) }
  }
}

extension Substring {
  fileprivate var trimmingBlanks: Substring {
    var text = drop { $0 == " " || $0 == "\t" }
    while text.last == " " || text.last == "\t" { text.removeLast() }
    return text
  }
}
