import Foundation

/// The examples of a page of the manual: its sessions and its files.
///
/// A block that is marked `sh` is a session. A line that begins with `$ ` is a command. The lines after it are
/// its expected output, including errors.
///
/// A block with a title, such as `python title="job.py"`, is a file. The shell writes it at that point, relative
/// to its current directory. The paragraph before it must name the file, because GitHub shows no titles.
///
/// `…` matches any text within a line. Alone on a line, it matches any number of lines. The number of blanks
/// between words doesn't matter.
struct Manual {
  struct Command {
    /// Line number in the page, counted from 1.
    var line: Int
    var text: String
    var expected: [String]
  }

  let commands: [Command]

  /// - Throws: If the page breaks these rules or has no example.
  init(_ page: String) throws {
    var commands: [Command] = []
    let lines = page.split(separator: "\n", omittingEmptySubsequences: false)
    var rest = lines[...]
    while let start = rest.firstIndex(where: { $0.hasPrefix("```") }) {
      guard let end = lines[(start + 1)...].firstIndex(of: "```") else {
        throw TestFailure("line \(start + 1): the block is not closed")
      }
      let block = lines[(start + 1)..<end]
      if lines[start] == "```sh" {
        commands += try Self.session(block)
      } else if let path = lines[start].firstMatch(of: /title="(.+)"/)?.output.1 {
        let paragraph = rest[..<start].split(whereSeparator: \.isEmpty).last ?? []
        guard paragraph.contains(where: { $0.contains("`\(path)`") }) else {
          throw TestFailure("line \(start + 1): the paragraph before the block doesn't name `\(path)`")
        }
        commands.append(Self.command(writing: block, to: path))
      }
      rest = lines[(end + 1)...]
    }
    guard !commands.isEmpty else { throw TestFailure("the page has no example") }
    self.commands = commands
  }

  /// The block must be a slice of the page's lines, so that its indices give the line numbers.
  private static func session(_ block: ArraySlice<Substring>) throws -> [Command] {
    guard block.first?.hasPrefix("$ ") == true else {
      throw TestFailure("line \(block.startIndex + 1): a session must begin with a command")
    }
    var commands: [Command] = []
    for (index, line) in zip(block.indices, block) {
      if !line.hasPrefix("$ ") {
        commands[commands.count - 1].expected.append(String(line))
      } else if line.contains(/\s<<-?\s?['"]?[A-Z]/) {
        throw TestFailure("line \(index + 1): use a block with a title instead of a here-document")
      } else {
        commands.append(Command(line: index + 1, text: String(line.dropFirst(2)), expected: []))
      }
    }
    return commands
  }

  /// The path isn't quoted, so that the shell expands `~`.
  private static func command(writing block: ArraySlice<Substring>, to path: Substring) -> Command {
    let text = "cat >\(path) <<'END_OF_FILE'\n\(block.joined(separator: "\n"))\nEND_OF_FILE"
    return Command(line: block.startIndex, text: text, expected: [])
  }
}

// Runs all commands in one shell.
extension Manual {
  /// The script for bash. A mark on its own line follows each command, and `$?` is preserved.
  var script: String {
    var script = "exec 2>&1\n"
    for (number, command) in commands.enumerated() {
      script += """
        \(command.text)
        __status=$?; printf '\\n\(Self.mark(number))\\n'; (exit $__status)

        """
    }
    return script
  }

  /// Splits the transcript into the output of each command.
  func outputs(in transcript: String) -> [[String]] {
    var outputs: [[String]] = []
    var rest = transcript[...]
    while outputs.count < commands.count, let mark = rest.range(of: "\n\(Self.mark(outputs.count))\n") {
      // CSV lines end with CR and LF, which Swift treats as one character.
      let lines = rest[..<mark.lowerBound].split(
        omittingEmptySubsequences: false,
        whereSeparator: \.isNewline
      )
      outputs.append((lines.last == "" ? lines.dropLast() : lines).map(String.init))
      rest = rest[mark.upperBound...]
    }
    return outputs
  }

  private static func mark(_ number: Int) -> String { "--- command \(number) of the page has ended ---" }
}

extension Manual.Command {
  func expects(_ printed: [String]) -> Bool {
    Self.match(expected.map(Self.words)[...], Self.withoutEarlyProgress(printed).map(Self.words)[...])
  }

  /// Keeps the last of consecutive progress lines. On a slow machine, `reeve wait` prints one every ten seconds.
  private static func withoutEarlyProgress(_ lines: [String]) -> [String] {
    let isProgress = lines.map { $0.prefixMatch(of: #/[\d,]+/[\d,]+  /#) != nil } + [false]
    return lines.indices.filter { !(isProgress[$0] && isProgress[$0 + 1]) }.map { lines[$0] }
  }

  private static func match(_ expected: ArraySlice<String>, _ printed: ArraySlice<String>) -> Bool {
    guard let first = expected.first else { return printed.isEmpty }
    let rest = expected.dropFirst()
    if first == "…" {
      return (printed.startIndex...printed.endIndex).contains { match(rest, printed[$0...]) }
    }
    guard let line = printed.first, matchLine(first[...], line[...]) else { return false }
    return match(rest, printed.dropFirst())
  }

  /// Matches the first part at the beginning, the last at the end, and the others in between, in order.
  private static func matchLine(_ expected: Substring, _ line: Substring) -> Bool {
    let parts = expected.split(separator: "…", omittingEmptySubsequences: false)
    guard parts.count > 1 else { return expected == line }
    guard line.hasPrefix(parts[0]) else { return false }
    var rest = line.dropFirst(parts[0].count)
    for part in parts[1..<(parts.count - 1)] where !part.isEmpty {
      guard let found = rest.range(of: part) else { return false }
      rest = rest[found.upperBound...]
    }
    return rest.hasSuffix(parts[parts.count - 1])
  }

  /// Reduces the blanks between words to one.
  private static func words(_ line: String) -> String { line.split(separator: " ").joined(separator: " ") }
}
