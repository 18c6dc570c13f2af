package import ReeveModel
import SwiftProtobuf

extension JobSpec {
  /// Splits the job into chunks for a stream.
  ///
  /// The first chunk is the head without tasks. The tasks and the commit follow. A chunk exceeds `limit`
  /// bytes only if it can't be divided. That applies to the head and to single tasks.
  /// - Complexity: O(*n*) in the number of tasks. Their strings are copied without being parsed.
  package func chunks(limit: Int = 1 << 20) -> [Reeve_V1_SubmitChunk] {
    var chunks: [Reeve_V1_SubmitChunk] = []
    chunks.append(.with { $0.head = Reeve_V1_JobSpec(head: self) })
    for range in chunkRanges(limit: limit) {
      chunks.append(.with { $0.tasks = Reeve_V1_TaskColumns(range, of: self) })
    }
    chunks.append(.with { $0.commit.tasks = UInt64(entryCount) })
    return chunks
  }

  /// Returns ranges of tasks that each fit into one chunk.
  private func chunkRanges(limit: Int) -> [Range<Int>] {
    // Tags and lengths of the message and its seven fields. Each takes at most 6 bytes.
    let frame = 64
    // The maximum size of an index or end in a chunk, in bytes.
    let indexBytes = varintLength(max(limit, entryCount, templates.count))
    var ranges: [Range<Int>] = []
    var start = 0
    var size = frame
    let arrays = arrayBytes
    for i in 0..<entryCount {
      let cost = bytes(of: i, indexBytes: indexBytes) + (arrays[i] ?? 0)
      if size + cost > limit && i > start {
        ranges.append(start..<i)
        start = i
        size = frame
      }
      size += cost
    }
    if start < entryCount { ranges.append(start..<entryCount) }
    return ranges
  }

  /// Returns the maximum number of bytes that a task takes on the wire.
  private func bytes(of taskIndex: Int, indexBytes: Int) -> Int {
    let argumentRange = arguments.range(taskIndex)
    let ends = arguments.strings.ends
    let start = argumentRange.lowerBound == 0 ? 0 : Int(ends[argumentRange.lowerBound - 1])
    let end = argumentRange.isEmpty ? start : Int(ends[argumentRange.upperBound - 1])
    // Four entries: the ends of the name, the arguments and the dependencies, and the template.
    let edges = dependencyRange(taskIndex).count
    let entries = 4 + argumentRange.count + edges
    return taskNames.range(taskIndex).count + (end - start) + entries * indexBytes + edges
  }

  /// The maximum number of bytes of each array, by its entry.
  private var arrayBytes: [Int: Int] {
    let bytes = arrays.map { array in
      let valueBytes: Int =
        (array.grid?.wireBytesMax ?? 0) + array.values.bytes.count + 5 * array.values.count
      return (Int(array.entry), 64 + 15 * array.runs.count + valueBytes)
    }
    return Dictionary(bytes) { $0 + $1 }
  }
}

/// Returns the length of a number as a protobuf varint in bytes.
private func varintLength(_ value: Int) -> Int {
  (Int.bitWidth - (value | 1).leadingZeroBitCount + 6) / 7
}
