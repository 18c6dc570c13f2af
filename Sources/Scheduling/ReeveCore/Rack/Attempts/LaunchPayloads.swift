package import ReeveModel

/// Payloads of unstarted launches, in the batches in which they arrived.
///
/// A batch is kept as long as one of its launches needs it. This saves an allocation per launch. In the worst
/// case, each waiting launch keeps a whole batch in memory.
package struct LaunchPayloads: Sendable {
  private var batches: [Kept] = []
  private var vacantIndices: [Int] = []

  private struct Kept: Sendable {
    var batch: LaunchBatch
    /// Number of launches that still need the batch. 0: the index is free.
    var needed: Int
  }

  package init() {}

  /// Stores a batch for `needed` launches, which must be at least one.
  /// - Returns: its index.
  package mutating func keep(_ batch: LaunchBatch, needed: Int) -> Int {
    guard let index = vacantIndices.popLast() else {
      batches.append(Kept(batch: batch, needed: needed))
      return batches.count - 1
    }
    batches[index] = Kept(batch: batch, needed: needed)
    return index
  }

  package mutating func release(_ index: Int) {
    batches[index].needed -= 1
    guard batches[index].needed == 0 else { return }
    batches[index].batch = LaunchBatch()
    vacantIndices.append(index)
  }

  package mutating func copy(_ line: Int, of index: Int, into other: inout LaunchBatch) {
    other.append(line, of: &batches[index].batch)
  }

  /// Number of launches that need each batch, by index.
  package var needs: [Int] { batches.map(\.needed) }
}
