/// The shell command that writes a submitted script into the sandbox and runs it.
///
/// Its arguments are the script's name, its text, the words of its interpreter, and its own arguments.
package enum ScriptCall {
  /// The text for the shell. `hasOption` says whether the interpreter has an argument of its own.
  ///
  /// Each rank has its own file. Otherwise one would empty the file that another reads.
  package static func line(hasOption: Bool) -> String {
    #"f=$REEVE_SANDBOX/.reeve-${LOCAL_RANK-}$0; printf %s "$1" >"$f" || exit 126; "#
      + (hasOption
        ? #"i=$2 a=$3; shift 3; exec "$i" "$a" "$f" "$@""# : #"i=$2; shift 2; exec "$i" "$f" "$@""#)
  }

  /// Finds the name and the arguments of the script that a command runs. `nil`: it runs no submitted script.
  package static func words(in command: [String]) -> [String]? {
    layout(of: command).map { [command[$0.name]] + command[$0.arguments...] }
  }

  /// Removes the directives at the top of a script, and the call that depends on them. Other commands stay.
  package static func withoutDirectives(_ command: [String]) -> [String] {
    guard let name = layout(of: command)?.name else { return command }
    let lines = command[name + 1].split(separator: "\n", omittingEmptySubsequences: false)
    let head = lines.map { $0.drop(while: \.isWhitespace) }.prefix { $0.isEmpty || $0.first == "#" }
    let kept = head.filter { !$0.hasPrefix("#SBATCH") && !$0.hasPrefix("#REEVE") } + lines[head.count...]
    return [command[name], kept.joined(separator: "\n")] + command[(name + 2)...]
  }

  private static func layout(of command: [String]) -> (name: Int, arguments: Int)? {
    guard let flag = command.prefix(4).firstIndex(of: "-c"), command.count >= flag + 5,
      let hasOption = [false, true].first(where: { command[flag + 1].hasSuffix(line(hasOption: $0)) })
    else { return nil }
    return (flag + 2, min(command.count, flag + (hasOption ? 6 : 5)))
  }
}
