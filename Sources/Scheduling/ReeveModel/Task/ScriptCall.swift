/// The shell command that writes a submitted script into the sandbox and runs it.
///
/// Its arguments are the script's name, the parts of its text, the words of its interpreter, and its own arguments.
package enum ScriptCall {
  /// The text for the shell. `hasOption` says whether the interpreter has an argument of its own.
  ///
  /// Each rank has its own file. Otherwise one would empty the file that another reads.
  /// The variables have unusual names, because they would replace those of the user.
  package static func line(hasOption: Bool) -> String {
    #"_reeve_f=$REEVE_SANDBOX/.reeve-${LOCAL_RANK-}$0; printf %s "$1" >"$_reeve_f" || exit 126; _reeve_i=$2"#
      + (hasOption
        ? #" _reeve_a=$3; shift 3; exec "$_reeve_i" "$_reeve_a""# : #"; shift 2; exec "$_reeve_i""#)
      + #" "$_reeve_f" "$@""#
  }

  /// A part fits into an argument even with escaped placeholders.
  private static let partBytesMax = Limits.argumentBytes * 3 / 4
  private static let joinStart = "_reeve_t="

  /// Divides a text into arguments. If possible, each ends with a line, so that placeholders stay whole.
  package static func parts(of text: String) -> [String] {
    var parts = [String]()
    var rest = ArraySlice(text.utf8)
    while rest.count > partBytesMax {
      let head = rest.prefix(partBytesMax).dropFirst()
      let end =
        head.lastIndex(of: UInt8(ascii: "\n")) ?? head.lastIndex { !UTF8.isContinuation($0) } ?? head.endIndex
      parts.append(String(decoding: rest[..<end], as: UTF8.self))
      rest = rest[end...]
    }
    return parts + [String(decoding: rest, as: UTF8.self)]
  }

  /// The first commands for the shell, which make one argument of the parts.
  package static func joining(_ count: Int) -> String {
    guard count > 1 else { return "" }
    return joinStart + (1...count).map { "${\($0)}" }.joined()
      + #"; shift \#(count); set -- "$_reeve_t" "$@"; "#
  }

  /// Finds the name and the arguments of the script that a command runs. `nil`: it runs no submitted script.
  package static func words(in command: [String]) -> [String]? {
    layout(of: command).map { [command[$0.name]] + command[$0.arguments...] }
  }

  /// Finds the text of a script, and the words of its interpreter. `nil`: the command runs no submitted script.
  static func textAndInterpreter(in command: [String]) -> (text: String, interpreter: [String])? {
    guard let (name, interpreter, arguments) = layout(of: command) else { return nil }
    return (command[name + 1..<interpreter].joined(), Array(command[interpreter..<arguments]))
  }

  /// Removes the directives at the top of a script, and the call that depends on them. Other commands stay.
  package static func withoutDirectives(_ command: [String]) -> [String] {
    guard let name = layout(of: command)?.name else { return command }
    let lines = command[name + 1].split(separator: "\n", omittingEmptySubsequences: false)
    let head = lines.map { $0.drop(while: \.isWhitespace) }.prefix { $0.isEmpty || $0.first == "#" }
    let kept = head.filter { !$0.hasPrefix("#SBATCH") && !$0.hasPrefix("#REEVE") } + lines[head.count...]
    return [command[name], kept.joined(separator: "\n")] + command[(name + 2)...]
  }

  private static func layout(of command: [String]) -> (name: Int, interpreter: Int, arguments: Int)? {
    guard let flag = command.prefix(4).firstIndex(of: "-c"), command.count >= flag + 5,
      let hasOption = [false, true].first(where: { command[flag + 1].hasSuffix(line(hasOption: $0)) })
    else { return nil }
    let first = command[flag + 1].prefix { $0 != ";" }
    let parts = first.hasPrefix(joinStart) ? first.count { $0 == "$" } : 1
    let interpreter = min(command.count, flag + parts + 3)
    return (flag + 2, interpreter, min(command.count, interpreter + (hasOption ? 2 : 1)))
  }
}
