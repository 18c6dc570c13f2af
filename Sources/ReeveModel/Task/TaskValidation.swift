/// Rules for settings with several parts.
extension TaskTemplate {
  /// Size of the command and its variables as Linux counts it.
  var commandBytes: Int {
    let words = command.reduce(0) { $0 + $1.utf8.count + wordBytes }
    return (environment + inheritedEnvironment).reduce(words) {
      $0 + $1.name.utf8.count + $1.value.utf8.count + wordBytes
    }
  }

  /// Rejects commands that Linux can't start, and templates that don't fit into a message.
  func validateSize(at path: String) throws(Refusal) {
    if commandBytes > Limits.commandBytes { throw tooMuch(commandBytes, at: path) }
    if standardInput.count > Limits.inputBytes {
      throw Refusal(
        .tooLarge,
        field: "\(path).stdin",
        "standard input has more than \(Quantity.text(bytes: Int64(Limits.inputBytes))). Put it where the nodes can read "
          + "it, and let the command open the file."
      )
    }
    if wireBytesMax - standardInput.count > Limits.templateBytes {
      throw Refusal(
        .tooLarge,
        field: path,
        "a task of \(Quantity.text(bytes: Int64(wireBytesMax))) is too large; the most is "
          + "\(Quantity.text(bytes: Int64(Limits.templateBytes))). Put lists of files into a file."
      )
    }
  }

  func validateMemoryMax(at path: String) throws(Refusal) {
    guard let memoryMax else { return }
    let (field, most) = ("\(path).memory.max", Quantity.text(bytes: memoryMax))
    guard resources.memory > 0, memoryLimit == resources.memory else {
      throw Refusal(
        .invalid,
        field: field,
        "up to \(most) are allowed, and nothing is asked for to begin with. Say how much memory it starts with."
      )
    }
    if memoryMax < resources.memory || memoryMax > Limits.bytes {
      throw Refusal(
        .invalid,
        field: field,
        "\(most) are out of range. Use the \(Quantity.text(bytes: resources.memory)) that it starts with, or more, up to 1EiB."
      )
    }
  }

  func validateRetry(at path: String) throws(Refusal) {
    if retry.limit > Limits.retries {
      throw Refusal(
        .invalid,
        field: "\(path).retries",
        "\(retry.limit) retries are too many; the most is \(Limits.retries)."
      )
    }
    if retry.delay < .zero || retry.delay > Limits.timeLimit {
      throw Refusal(
        .invalid,
        field: "\(path).retries",
        "\(Quantity.text(retry.delay)) is no time to wait before a retry. Use 0s to ten years."
      )
    }
    if let reason = retry.reasons.first(where: { !$0.mayBeRetried }) {
      throw Refusal(
        .invalid,
        field: "\(path).retries",
        "\(reason.code.quoted) is no reason to try again. Use one of: "
          + "\(FailureReason.allCases.filter(\.mayBeRetried).map(\.code).joined(separator: ", "))."
      )
    }
    guard let warning else { return }
    try warning.validateSignal(field: "\(path).warning")
    guard let timeLimit, warning.before > .zero, warning.before < timeLimit else {
      throw Refusal(
        .invalid,
        field: "\(path).warning",
        "a warning \(Quantity.text(warning.before)) before the time limit needs a time limit longer than that, "
          + "and is more than 0. \(timeLimit.map { "It is \(Quantity.text($0))." } ?? "There is none: give one with \"time\".")"
      )
    }
  }

  func validateDirectory(at path: String) throws(Refusal) {
    guard let directory else { return }
    let field = "\(path).directory"
    if directory.utf8.first != UInt8(ascii: "/") {
      throw Refusal(
        .invalid,
        field: field,
        "\(directory.quoted) is no absolute path. Begin it with '/', or leave it out for the task's own sandbox."
      )
    }
    if directory.utf8.count > Limits.pathBytes {
      throw Refusal(
        .invalid,
        field: field,
        "the path has \(directory.utf8.count) bytes; the system takes at most \(Limits.pathBytes)."
      )
    }
    try refuseNUL(directory, what: "path", field: field)
  }
}

extension Resources {
  /// Rejects resources that no task can have. `path` is the prefix of the field, such as `tasks[4].`.
  package func validate(at path: String) throws(Refusal) {
    if cpuMillis <= 0 || cpuMillis > Limits.cpuMillis {
      throw Refusal(
        .invalid,
        field: "\(path)cpus",
        "\(Quantity.text(cpuMillis: cpuMillis)) is out of range. Use more than 0 and at most 1000000 cores."
      )
    }
    // 0 is allowed: the task then reserves no memory and has no memory limit.
    if memory != 0, memory < Limits.leastMemory || memory > Limits.bytes {
      throw Refusal(
        .invalid,
        field: "\(path)memory",
        """
        \(Quantity.text(bytes: memory)) is out of range. Use \(Quantity.text(bytes: Limits.leastMemory)) \
        to 1EiB, or 0 to ask for none.
        """
      )
    }
    if disk < 0 || disk > Limits.bytes {
      throw Refusal(
        .invalid,
        field: "\(path)disk",
        "\(Quantity.text(bytes: disk)) is out of range. Use 0 to 1EiB."
      )
    }
  }
}

extension TaskTemplate.Variable {
  /// Whether the name is valid: printable ASCII without `=`, so that it can't break lines or shell listings.
  fileprivate var hasNameForEnvironment: Bool {
    (1...Limits.nameBytes).contains(name.utf8.count)
      && name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f && $0 != UInt8(ascii: "=") }
  }
}

extension [TaskTemplate.Variable] {
  func validateEnvironment(field: String) throws(Refusal) {
    for variable in self {
      if !variable.hasNameForEnvironment {
        throw Refusal(
          .invalid,
          field: field,
          """
          \(variable.name.quoted) is no name of a variable. Use 1 to \(Limits.nameBytes) printable ASCII \
          characters without '=', such as "MODE".
          """
        )
      }
      try validateWord(variable.value, what: "value of \(variable.name)", field: field)
    }
    try validateOrder(what: "variable", field: field)
  }

  func validateLabels(field: String) throws(Refusal) {
    if count > Limits.labels {
      throw Refusal(
        .tooLarge,
        field: field,
        "\(count) labels are too many; the most is \(Limits.labels). Put what nobody searches for into the environment."
      )
    }
    for label in self {
      if label.name.isEmpty {
        throw Refusal(.invalid, field: field, "a label has no name. Write it as in {team: imaging}.")
      }
      try validateLine(label.name, field: field)
      try validateLine(label.value, field: field)
    }
    try validateOrder(what: "label", field: field)
  }

  /// Rejects names that are unsorted or repeated.
  func validateOrder(what: String, field: String) throws(Refusal) {
    for (a, b) in zip(self, dropFirst()) where a.name >= b.name {
      if a.name == b.name {
        throw Refusal(.duplicate, field: field, "the \(what) \(a.name.quoted) is given twice. Keep one.")
      }
      throw Refusal(
        .invalid,
        field: field,
        "the \(what)s are not sorted by name: \(b.name.quoted) comes after \(a.name.quoted)."
      )
    }
  }
}

/// Rejects texts that are too long for a table or contain control characters.
func validateLine(_ text: String, field: String) throws(Refusal) {
  if text.utf8.count > Limits.nameBytes {
    throw Refusal(
      .invalid,
      field: field,
      "\(text.quoted) has \(text.utf8.count) bytes. Use at most \(Limits.nameBytes)."
    )
  }
  if !text.unicodeScalars.allSatisfy({ $0.isPrintable || $0 == " " }) {
    throw Refusal(
      .invalid,
      field: field,
      "\(text.quoted) has characters that cannot be shown. Use one line of plain text."
    )
  }
}

/// Rejects texts that Linux accepts neither as an argument nor as the value of a variable.
func validateWord(_ text: String, what: String, field: String) throws(Refusal) {
  try refuseNUL(text, what: what, field: field)
  if text.utf8.count > Limits.argumentBytes { throw tooLong(text.utf8.count, what: what, field: field) }
}

func tooLong(_ bytes: Int, what: String, field: String) -> Refusal {
  Refusal(
    .tooLarge,
    field: field,
    "the \(what) has \(bytes) bytes; the system takes at most \(Limits.argumentBytes). Put it into a file."
  )
}

/// Bytes that each argument and variable takes besides its text: a NUL and a pointer.
let wordBytes = 9

func tooMuch(_ bytes: Int, at path: String) -> Refusal {
  Refusal(
    .tooLarge,
    field: "\(path).command",
    "the arguments and variables have \(bytes) bytes; the system takes at most \(Limits.commandBytes). Put them into a file."
  )
}

func refuseNUL(_ text: String, what: String, field: String) throws(Refusal) {
  guard text.utf8.contains(0) else { return }
  throw Refusal(.invalid, field: field, "the \(what) \(text.quoted) has a NUL byte in it. Leave it out.")
}

func emptyProgram(at path: String) -> Refusal {
  Refusal(
    .invalid,
    field: "\(path).command",
    #"the command is empty. Give a program and its arguments, such as ["echo", "hello"]."#
  )
}
