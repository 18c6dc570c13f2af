/// The reason why a process of a task was killed: its memory limit, or a node without free memory.
package struct MemoryShortage: Hashable, Sendable {
  /// The killed process, such as `python3 (process 4711)`. Empty: unknown.
  package var process: String
  /// Peak of the task in bytes.
  package var used: Int64
  /// Bytes that the task has requested, or to which it has grown.
  package var requested: Int64
  /// Whether the task has a limit, because its user has requested memory.
  package var hasLimit: Bool
  /// Whether the task was below its limit, but its node or container had no memory left.
  package var isNodeFull: Bool

  package init(
    process: String,
    used: Int64,
    requested: Int64,
    hasLimit: Bool = true,
    isNodeFull: Bool
  ) {
    self.process = process
    self.used = used
    self.requested = requested
    self.hasLimit = hasLimit
    self.isNodeFull = isNodeFull
  }

  /// The message for users, with both amounts.
  package var message: String {
    let victim = process.isEmpty ? "A process" : "Process \(process)"
    let requestedText = Quantity.text(bytes: requested)
    guard isNodeFull else {
      // Some kernels report a lower peak, although the task has reached its limit.
      let usedText = Self.text(max(used, requested))
      return
        "\(victim) was killed because the task reached its memory limit (\(usedText) used of \(requestedText))."
    }
    let start = "\(victim) was killed because the node or its container ran out of memory."
    let usedText = Self.text(self.used)
    guard hasLimit else {
      return
        "\(start) The task used \(usedText), and \(requestedText) was reserved for it. Tasks without --memory "
        + "are killed first."
    }
    return "\(start) The task used \(usedText) and had requested \(requestedText)."
  }

  /// Rounds to whole MiB, because exact peaks have many digits.
  private static func text(_ bytes: Int64) -> String {
    Quantity.text(bytes: bytes < 1 << 20 ? bytes : ((bytes + (1 << 19)) >> 20) << 20)
  }
}
