import ReeveModel

/// Reversed dependency graph of a job: for each entry, the entries that wait for it.
///
/// The rows are compressed (CSR). `each` edges come first in a row.
struct Dependents: Equatable, Sendable {
  struct Edge: Equatable, Sendable {
    /// Index of the waiting entry in the job.
    var entry: UInt32
    var code: UInt8
    var kind: DependencyKind { DependencyKind(code: code) ?? DependencyKind() }
  }

  /// Edges of the entries that wait for one entry.
  struct EntryEdges {
    /// `each` edges: each task of an array waits for the task with the same index.
    var eachEdges: ArraySlice<Edge>
    /// Edges that wait for all tasks of the entry.
    var wholeEdges: ArraySlice<Edge>
  }

  private let ends: [UInt32]
  private let edges: [Edge]

  /// Sorts the edges by the entry that they wait for.
  /// - Complexity: O(entries + edges), by counting sort.
  init(of spec: JobSpec) {
    guard !spec.dependencies.isEmpty else {
      ends = []
      edges = []
      return
    }
    var ends = [UInt32](repeating: 0, count: spec.entryCount)
    for target in spec.dependencies { ends[Int(target)] += 1 }
    var sum: UInt32 = 0
    for i in ends.indices {
      sum += ends[i]
      ends[i] = sum
    }
    var fill = ends
    var edges = [Edge](repeating: Edge(entry: 0, code: 0), count: spec.dependencies.count)
    // Rows are filled from the end.
    for isEach in spec.dependencyKinds.isEmpty ? [false] : [false, true] {
      for entry in (0..<spec.entryCount).reversed() {
        for edge in spec.dependencyRange(entry).reversed() where spec.dependencyKind(edge).isEach == isEach {
          let target = Int(spec.dependencies[edge])
          fill[target] -= 1
          edges[Int(fill[target])] = Edge(entry: UInt32(entry), code: spec.dependencyKind(edge).code)
        }
      }
    }
    self.ends = ends
    self.edges = edges
  }

  var isEmpty: Bool { edges.isEmpty }

  subscript(entry: Int) -> EntryEdges {
    guard !edges.isEmpty else { return EntryEdges(eachEdges: [], wholeEdges: []) }
    let row = edges[(entry == 0 ? 0 : Int(ends[entry - 1]))..<Int(ends[entry])]
    let elementEdges = row.prefix { $0.kind.isEach }
    return EntryEdges(eachEdges: elementEdges, wholeEdges: row[elementEdges.endIndex...])
  }
}
