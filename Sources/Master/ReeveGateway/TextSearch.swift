package import ReeveCore
package import ReeveModel

/// Searches for text in copies of jobs. The core would be blocked for too long, because a million tasks take
/// many milliseconds.
///
/// Tasks match by their ID (`JOB/TASK`) or command, and jobs by their ID or name. The case of ASCII letters
/// is ignored. Only commands that the caller may read are searched.
package struct TextSearch: Sendable {
  private let text: [UInt8]
  private let selector: TaskSelector
  private let caller: Caller

  /// - Parameters:
  ///   - text: the text to search for.
  ///   - selector: the user, label and state that tasks must have. Its other fields are ignored.
  ///   - caller: the user who searches.
  package init(_ text: String, _ selector: TaskSelector = TaskSelector(job: ""), by caller: Caller) {
    self.caller = caller
    self.text = text.utf8.map(\.lowercased)
    self.selector = selector
  }

  package func isIn(_ job: JobProgress) -> Bool {
    text.isEmpty || isIn(Array(job.id.text.utf8)) || isIn(Array(job.name.utf8))
  }

  /// Returns the matching tasks of a job.
  /// - Parameters:
  ///   - job: the job.
  ///   - after: only tasks with a higher number are returned.
  ///   - limit: maximum number of tasks.
  /// - Returns: their numbers, ascending.
  package func tasks(of job: JobCopy, after: UInt64, limit: Int) -> [TaskNumber] {
    let spec = job.spec
    if let user = selector.user, user != job.user { return [] }
    let hasLabel = selector.label.map { job.labels.contains($0) } ?? true
    let readsCommands = caller.may(.readJob, owner: job.user)
    let templates = spec.templates.map { template in
      // Otherwise "pipe" and "fail" would find all text commands.
      let words = template.command == TextCommand.shell ? [] : template.command
      let command = Array(words.joined(separator: " ").utf8)
      let isWanted = hasLabel || selector.label.map { template.labels.contains($0) } ?? true
      return (command: command, isFound: readsCommands && isIn(command), isWanted: isWanted)
    }
    var matchingTasks: [TaskNumber] = []
    // These buffers are reused for all tasks. A job can have a million of them.
    var id = Array("\(spec.id)/".utf8)
    var command = [UInt8]()
    let stem = id.count
    for entry in 0..<spec.entryCount {
      let template = templates[Int(spec.taskTemplates[entry])]
      let indices = job.layout.indices(ofEntry: entry)
      guard template.isWanted, job.firstTask.rawValue + UInt64(indices.upperBound) > after + 1 else {
        continue
      }
      id.removeLast(id.count - stem)
      id += spec.taskNames.bytes[spec.taskNames.range(entry)]
      let isFound =
        template.isFound || isIn(id)
        || readsCommands && isIn(entry, of: spec, after: template.command, &command)
      let array = spec.array(ofEntry: entry)
      if !isFound, array == nil { continue }
      if array != nil { id.append(UInt8(ascii: ".")) }
      let base = id.count
      for index in indices {
        let number = job.firstTask.rawValue + UInt64(index)
        guard number > after, selector.state == nil || job.states[index].shown == selector.state else {
          continue
        }
        if !isFound, let array {
          id.removeLast(id.count - base)
          id.append(digitsOf: array.index(index - indices.lowerBound))
          guard isIn(id) else { continue }
        }
        matchingTasks.append(TaskNumber(number))
        if matchingTasks.count == limit { return matchingTasks }
      }
    }
    return matchingTasks
  }

  /// Searches an entry's command line, which consists of the template's command and the entry's arguments.
  private func isIn(_ entry: Int, of spec: JobSpec, after first: [UInt8], _ line: inout [UInt8]) -> Bool {
    let argumentRange = spec.arguments.range(entry)
    guard !argumentRange.isEmpty else { return false }
    line.removeAll(keepingCapacity: true)
    line += first
    for word in argumentRange {
      line.append(UInt8(ascii: " "))
      line += spec.arguments.strings.bytes[spec.arguments.strings.range(word)]
    }
    return isIn(line)
  }

  private func isIn(_ bytes: [UInt8]) -> Bool {
    guard let first = text.first else { return true }
    guard bytes.count >= text.count else { return false }
    return bytes.withUnsafeBufferPointer { bytes in
      for start in 0...bytes.count - text.count where bytes[start].lowercased == first {
        var i = 1
        while i < text.count, bytes[start + i].lowercased == text[i] { i += 1 }
        if i == text.count { return true }
      }
      return false
    }
  }
}

extension [UInt8] {
  fileprivate mutating func append(digitsOf number: UInt32) {
    var remainder = number
    var unit = 1 as UInt32
    while remainder >= 10 {
      remainder = remainder / 10
      unit = unit * 10
    }
    while unit > 0 {
      append(UInt8(0x30 + number / unit % 10))
      unit /= 10
    }
  }
}

extension UInt8 {
  fileprivate var lowercased: UInt8 { self >= 0x41 && self <= 0x5a ? self | 0x20 : self }
}
