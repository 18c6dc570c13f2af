import ReeveModel

/// Reads single values. Keys of older schemas follow those of newer ones.
extension WorkflowReader {
  func task(id: String, planned: Int, ran: Int) throws(Refusal) -> Workflow.Task {
    Workflow.Task(
      id: id,
      name: try optional("name", of: planned) ?? id,
      runtime: try runtime(of: ran),
      coreCount: try coreCount(of: ran),
      memory: try memory(of: ran)
    )
  }

  /// The run time in seconds. Recorders write a small negative number if a clock went back, which counts as
  /// 0.
  private func runtime(of node: Int) throws(Refusal) -> Double {
    guard let value = try number("runtimeInSeconds", "runtime", of: node) else { return 0 }
    let seconds = max(0, Double(document.string(value)) ?? .infinity)
    guard seconds <= Limits.timeLimit.seconds else {
      throw document.refusal(
        .invalid,
        at: value,
        "run time \(document.string(value)) s is longer than ten years"
      )
    }
    return seconds
  }

  /// The number of cores. Some files contain fractions, which are rounded up, or numbers below 1, which count
  /// as 1.
  private func coreCount(of node: Int) throws(Refusal) -> Int? {
    guard let value = try number("coreCount", "cores", of: node) else { return nil }
    let amount = ExactDecimal(document.string(value))
    if amount?.isNegative == true { return 1 }
    guard let count = amount?.scaled(by: 1), count <= Limits.cpuMillis / 1_000 else {
      throw document.refusal(.invalid, at: value, "\(document.string(value)) is more than a million CPUs")
    }
    return max(1, Int(count))
  }

  /// The memory in bytes. The key `memory` of older schemas counts units of 1,000 bytes.
  private func memory(of node: Int) throws(Refusal) -> Int64? {
    if let value = try number("memoryInBytes", of: node) { return try bytes(value) }
    guard let value = try number("memory", of: node) else { return nil }
    let kilobytes = try bytes(value)
    guard kilobytes <= Limits.bytes / 1_000 else {
      throw document.refusal(.invalid, at: value, "\(document.string(value)) kB is more than 1EiB")
    }
    return kilobytes * 1_000
  }

  func size(of file: Int) throws(Refusal) -> Int64 {
    guard let value = try number("sizeInBytes", "size", of: file) else { return 0 }
    return try bytes(value)
  }

  /// The files in a list of IDs.
  func files(_ node: Int?) throws(Refusal) -> [Workflow.File] {
    var files: [Workflow.File] = []
    for node in try list(node) {
      let id = try text(node, "files")
      files.append(.init(id: id, size: sizes[id] ?? 0))
    }
    return files
  }

  private func bytes(_ value: Int) throws(Refusal) -> Int64 {
    do throws(Refusal) {
      return try Quantity.bytes(number: document.string(value), field: "")
    } catch {
      throw document.refusal(error.code, at: value, error.message, hint: error.hint)
    }
  }

  /// The value of the first key that exists and isn't null.
  private func number(_ keys: String..., of node: Int) throws(Refusal) -> Int? {
    for key in keys {
      guard let value = document.member(key, of: node), document.kind(value) != .null else { continue }
      if document.kind(value) == .number { return value }
      throw document.refusal(.invalid, at: value, "\"\(key)\" must be a number")
    }
    return nil
  }

  /// The elements of a list. Empty: the list is missing or null.
  func list(_ node: Int?) throws(Refusal) -> [Int] {
    guard let node, document.kind(node) != .null else { return [] }
    guard document.kind(node) == .array else {
      throw document.refusal(.invalid, at: node, "expected a list")
    }
    return document.children(of: node).map(\.value)
  }

  /// Reads a string. Numbers are rejected, because an ID could lose its zeros.
  func text(_ node: Int, _ noun: String) throws(Refusal) -> String {
    guard document.kind(node) == .string else {
      throw document.refusal(.invalid, at: node, "expected a string in quotes for \"\(noun)\"")
    }
    return document.string(node)
  }

  func optional(_ key: String, of node: Int) throws(Refusal) -> String? {
    guard let value = document.member(key, of: node), document.kind(value) != .null else { return nil }
    return try text(value, key)
  }

  func required(_ key: String, of node: Int) throws(Refusal) -> String {
    if let text = try optional(key, of: node) { return text }
    throw document.refusal(.invalid, at: node, "expected an object with the key \"\(key)\"")
  }
}
