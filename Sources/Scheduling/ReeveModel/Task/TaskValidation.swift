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
        "standard input is larger than \(Quantity.text(bytes: Int64(Limits.inputBytes)))",
        hint: "put the file where the nodes can read it, and let the command open it"
      )
    }
    if wireBytesMax - standardInput.count > Limits.templateBytes {
      throw Refusal(
        .tooLarge,
        field: path,
        "the task's settings take \(Quantity.text(bytes: Int64(wireBytesMax))), but the limit is "
          + "\(Quantity.text(bytes: Int64(Limits.templateBytes)))",
        hint: "put long lists into a file"
      )
    }
  }

  func validateMemoryMax(at path: String) throws(Refusal) {
    guard let memoryMax else { return }
    let field = "\(path).memory.max"
    let limitText = Quantity.text(bytes: memoryMax)
    if memoryMax < resources.memory || memoryMax > Limits.bytes {
      throw Refusal(
        .invalid,
        field: field,
        "memory maximum \(limitText) is out of range",
        hint: "use at least the request of \(Quantity.text(bytes: resources.memory)), and at most 1EiB"
      )
    }
  }

  func validateRetry(at path: String) throws(Refusal) {
    if retry.limit > Limits.retries {
      throw Refusal(
        .invalid,
        field: "\(path).retries",
        "too many retries (\(retry.limit))",
        hint: "use at most \(Limits.retries)"
      )
    }
    if retry.delay < .zero || retry.delay > Limits.timeLimit {
      throw Refusal(
        .invalid,
        field: "\(path).retries",
        "retry delay \(Quantity.text(retry.delay)) is out of range",
        hint: "use 0s to ten years"
      )
    }
    if let reason = retry.reasons.first(where: { !$0.mayBeRetried }) {
      throw Refusal(
        .invalid,
        field: "\(path).retries",
        "tasks can't be retried for the reason \(reason.code.quoted)",
        hint: "use one of: "
          + "\(FailureReason.allCases.filter(\.mayBeRetried).map(\.code).joined(separator: ", "))"
      )
    }
    try warning?.validateSignal(field: "\(path).warning")
  }

  func validateDirectory(at path: String) throws(Refusal) {
    guard let directory else { return }
    let field = "\(path).directory"
    if directory.utf8.first != UInt8(ascii: "/") {
      throw Refusal(
        .invalid,
        field: field,
        "directory \(directory.quoted) isn't an absolute path",
        hint: directory.hasPrefix("~") || directory.hasPrefix("$")
          ? "write the whole path, because ~ and variables aren't expanded"
          : "start it with '/', or leave it out to use the task's sandbox"
      )
    }
    if directory.utf8.count > Limits.pathBytes {
      throw Refusal(
        .invalid,
        field: field,
        "the path has \(directory.utf8.count) bytes, but the limit is \(Limits.pathBytes)",
        hint: "use a shorter path"
      )
    }
    try refuseNUL(directory, noun: "path", field: field)
  }
}

extension Resources {
  /// Rejects resources that no task can have. `path` is the prefix of the field, such as `tasks[4].`.
  package func validate(at path: String) throws(Refusal) {
    if cpuMillis <= 0 || cpuMillis > Limits.cpuMillis {
      throw Refusal(
        .invalid,
        field: "\(path)cpus",
        "number of CPUs \(Quantity.text(cpuMillis: cpuMillis)) is out of range",
        hint: "use more than 0 and at most 1000000"
      )
    }
    // 0 is allowed: the task then reserves no memory and has no memory limit.
    if memory != 0, memory < Limits.leastMemory || memory > Limits.bytes {
      throw Refusal(
        .invalid,
        field: "\(path)memory",
        "memory \(Quantity.text(bytes: memory)) is out of range",
        hint: "use \(Quantity.text(bytes: Limits.leastMemory)) to 1EiB, or 0 to request none"
      )
    }
    if disk < 0 || disk > Limits.bytes {
      throw Refusal(
        .invalid,
        field: "\(path)disk",
        "disk space \(Quantity.text(bytes: disk)) is out of range",
        hint: "use 0 to 1EiB"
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
          "invalid variable name \(variable.name.quoted)",
          hint: "use 1 to \(Limits.nameBytes) printable ASCII characters without '=', such as \"MODE\""
        )
      }
      try validateWord(variable.value, noun: "value of \(variable.name)", field: field)
    }
    try validateOrder(noun: "variable", field: field)
  }

  func validateLabels(field: String) throws(Refusal) {
    if count > Limits.labels {
      throw Refusal(
        .tooLarge,
        field: field,
        "too many labels (\(count))",
        hint: "use at most \(Limits.labels), and pass other values in environment variables"
      )
    }
    for label in self {
      if label.name.isEmpty {
        throw Refusal(
          .invalid,
          field: field,
          "a label has no name",
          hint: "use a form such as {team: imaging}"
        )
      }
      try validateLine(label.name, field: field)
      try validateLine(label.value, field: field)
    }
    try validateOrder(noun: "label", field: field)
  }

  /// Rejects names that are unsorted or repeated.
  func validateOrder(noun: String, field: String) throws(Refusal) {
    for (a, b) in zip(self, dropFirst()) where a.name >= b.name {
      if a.name == b.name {
        throw Refusal(
          .duplicate,
          field: field,
          "duplicate \(noun) \(a.name.quoted)",
          hint: "remove one of them"
        )
      }
      throw Refusal(
        .invalid,
        field: field,
        "the \(noun)s aren't sorted by name: \(b.name.quoted) comes after \(a.name.quoted)",
        hint: "sort them by name"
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
      "\(text.quoted) is too long (\(text.utf8.count) bytes)",
      hint: "use at most \(Limits.nameBytes) bytes"
    )
  }
  if !text.unicodeScalars.allSatisfy({ $0.isPrintable || $0 == " " }) {
    throw Refusal(
      .invalid,
      field: field,
      "\(text.quoted) contains unprintable characters",
      hint: "use one line of plain text"
    )
  }
}

/// Rejects texts that Linux accepts neither as an argument nor as the value of a variable.
func validateWord(_ text: String, noun: String, field: String) throws(Refusal) {
  try refuseNUL(text, noun: noun, field: field)
  if text.utf8.count > Limits.argumentBytes { throw tooLong(text.utf8.count, noun: noun, field: field) }
}

func tooLong(_ bytes: Int, noun: String, field: String) -> Refusal {
  Refusal(
    .tooLarge,
    field: field,
    "the \(noun) has \(bytes) bytes, but the limit is \(Limits.argumentBytes)",
    hint: "put it into a file"
  )
}

/// Bytes that each argument and variable takes besides its text: a NUL and a pointer.
let wordBytes = 9

func tooMuch(_ bytes: Int, at path: String) -> Refusal {
  Refusal(
    .tooLarge,
    field: "\(path).command",
    "the arguments and variables have \(bytes) bytes, but the limit is \(Limits.commandBytes)",
    hint: "put them into a file"
  )
}

func refuseNUL(_ text: String, noun: String, field: String) throws(Refusal) {
  if text.utf8.contains(0) {
    throw Refusal(
      .invalid,
      field: field,
      "the \(noun) \(text.quoted) contains a NUL byte",
      hint: "remove the NUL byte"
    )
  }
}

func emptyProgram(at path: String) -> Refusal {
  Refusal(
    .invalid,
    field: "\(path).command",
    "the command is empty",
    hint: "give a program and its arguments, such as [\"echo\", \"hello\"]"
  )
}
