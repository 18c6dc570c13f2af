import ArgumentParser

/// Parses command lines of any length in linear time.
///
/// Words that are passed on as they are never reach the parser. Long lists reach it packed (see `PackedWords`).
enum LongCommandLine {
  /// Shorter command lines go to the parser as they are.
  private static let longMin = 100

  /// The verbs that unpack their list of words.
  private static let listCommands: Set<String> = [
    "cancel", "close", "delete", "hold", "nodes", "priority", "release", "requeue", "retry", "signal",
    "wait",
  ]
  /// Words before a list that have a meaning of their own, such as the name of a subcommand.
  private static let ownWordsMax = 4
  /// Values of other options before a script. More of them are left to the parser.
  private static let triesMax = 100

  /// Parses the words after `run`.
  static func run(_ words: [String]) throws -> Run {
    let end = words.firstIndex(of: "--") ?? words.endIndex
    let options = TaskWords(words[..<end], packing: end > longMin)
    var command = try Run.parse(options.packed + words[end...].prefix(1))
    command.command = Array(words[end...].dropFirst())
    command.task.unpack()
    return command
  }

  /// Parses the words after `submit`.
  static func submit(_ words: [String]) throws -> Submit {
    guard words.count > longMin else { return try Submit.parse(words) }
    var options = TaskWords(packing: true)
    var tries = 0
    for (i, word) in words.enumerated() where tries < triesMax {
      options.addWord(word)
      guard word == "--" || options.endsWithValue else { continue }
      // Only the parser can tell a script from the value of an option. An error here is an error of the whole
      // line, too.
      var command = try Submit.parse(options.packed)
      tries += 1
      guard !command.words.isEmpty else { continue }
      command.words += words[(i + 1)...]
      command.options.task.unpack()
      return command
    }
    guard tries < triesMax else { return try Submit.parse(words) }
    var command = try Submit.parse(options.packed)
    command.options.task.unpack()
    return command
  }

  /// Packs the list of a verb that takes one.
  static func packed(_ words: [String]) -> [String] {
    guard words.count > longMin, listCommands.contains(words[0]) else { return words }
    var packed: [String] = []
    var list: [String] = []
    var isBehindTerminator = false
    var valueCount = 0
    for word in words {
      if isBehindTerminator || word.isValue {
        valueCount += 1
        if valueCount > ownWordsMax { list.append(word) } else { packed.append(word) }
        continue
      }
      if !list.isEmpty { packed.append(PackedWords.pack(list)) }
      list = []
      valueCount = 0
      isBehindTerminator = word == "--"
      packed.append(word)
    }
    if !list.isEmpty { packed.append(PackedWords.pack(list)) }
    return packed
  }

  /// Removes the words of a task's command, because they never cause a parser error.
  static func withoutCommand(_ words: [String]) -> [String] {
    guard words.count > longMin, ["run", "submit"].contains(words[0]), let end = words.firstIndex(of: "--")
    else { return words }
    return Array(words[...end])
  }
}

/// The options of a task. Values of repeated options are packed.
private struct TaskWords {
  /// The options of `TaskOptions` that can be repeated. `unpack` unpacks them.
  private static let repeatableOptions: Set<Substring> = [
    "--after", "--constraint", "--env", "--input", "--label", "--mount", "--output", "--prefer", "--resource",
    "--secret",
  ]

  private var others: [String] = []
  private var lists: [String: [String]] = [:]
  /// An option whose value comes next.
  private var optionAwaitingValue: String?
  private let isPacking: Bool
  /// Whether the last word is a value that may not belong to an option.
  private(set) var endsWithValue = false

  init(_ words: ArraySlice<String> = [], packing: Bool) {
    isPacking = packing
    for word in words { addWord(word) }
  }

  mutating func addWord(_ word: String) {
    endsWithValue = false
    if let option = optionAwaitingValue.take() {
      // A missing value is left to the parser, which has a message for it.
      if word.isValue { lists[option, default: []].append(word) } else { others += [option, word] }
      return
    }
    let typedOption = word.prefix { $0 != "=" }
    // Both spellings share a list, because the order of the values counts.
    let name = typedOption == "-e" ? "--env" : typedOption
    guard isPacking, Self.repeatableOptions.contains(name) else {
      others.append(word)
      endsWithValue = word.isValue
      return
    }
    let value = word[typedOption.endIndex...].dropFirst()
    if value.isEmpty {
      optionAwaitingValue = String(name)
    } else {
      lists[String(name), default: []].append(String(value))
    }
  }

  var packed: [String] {
    lists.sorted { $0.key < $1.key }.flatMap { [$0.key, PackedWords.pack($0.value)] } + others
      + (optionAwaitingValue.map { [$0] } ?? [])
  }
}

extension String {
  /// Whether the parser takes this word for a value instead of an option.
  fileprivate var isValue: Bool { utf8.first != UInt8(ascii: "-") || utf8.count == 1 }
}

extension TaskOptions {
  /// Undoes what `TaskWords` packed.
  fileprivate mutating func unpack() {
    after = after.unpacked
    constraints = constraints.unpacked
    prefer = prefer.unpacked
    environment = environment.unpacked
    inputs = inputs.unpacked
    labels = labels.unpacked
    mounts = mounts.unpacked
    outputs = outputs.unpacked
    secrets = secrets.unpacked
    units = units.unpacked
  }
}
