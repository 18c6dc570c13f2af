/// An array in chunks of equal size. After a copy, a change copies only its chunk.
///
/// A forecast keeps a copy of the state. With one buffer, the core's next change would copy all jobs.
package struct ChunkedArray<Element: Sendable>: RandomAccessCollection, Sendable {
  /// A chunk has 256 elements. Copying that many jobs takes a fraction of a millisecond.
  private static var offsetBits: Int { 8 }
  private static var offsetMask: Int { 1 << offsetBits - 1 }

  /// All but the last one are full, and none is empty.
  private var chunks: [[Element]] = []
  package private(set) var endIndex = 0

  package init() {}

  package var startIndex: Int { 0 }

  package subscript(index: Int) -> Element {
    // The spans avoid copies.
    @inline(__always) _read {
      let chunks = chunks.span
      yield chunks[index >> Self.offsetBits].span[index & Self.offsetMask]
    }
    @inline(__always) _modify { yield &chunks[index >> Self.offsetBits][index & Self.offsetMask] }
  }

  package mutating func append(_ element: Element) {
    if endIndex & Self.offsetMask == 0 { chunks.append([]) }
    chunks[chunks.count - 1].append(element)
    endIndex += 1
  }

  package mutating func removeLast(_ count: Int) {
    endIndex -= count
    let chunkCount = (endIndex + Self.offsetMask) >> Self.offsetBits
    chunks.removeLast(chunks.count - chunkCount)
    let lastCount = endIndex & Self.offsetMask
    if lastCount > 0 { chunks[chunkCount - 1].removeSubrange(lastCount...) }
  }

  /// Moves the elements, without copying their references.
  package mutating func swapAt(_ i: Int, _ j: Int) {
    let chunk = j >> Self.offsetBits
    guard chunk != i >> Self.offsetBits else {
      return chunks[chunk].withUnsafeMutableBufferPointer {
        $0.swapAt(i & Self.offsetMask, j & Self.offsetMask)
      }
    }
    var other = exchange(&chunks[chunk], with: [])
    swap(&self[i], &other[j & Self.offsetMask])
    chunks[chunk] = other
  }
}

extension ChunkedArray: Equatable where Element: Equatable {}
