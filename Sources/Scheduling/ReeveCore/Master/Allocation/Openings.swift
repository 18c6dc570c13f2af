package import ReeveModel

/// Remembers which tasks the changed nodes of a short round admit, so that most lanes cost two comparisons.
///
/// A node that admits a task also admits a shorter one of the same shape. Room only shrinks during a round, so
/// refusals stay true.
package struct Openings: Sendable {
  private struct Bounds: Sendable {
    /// It holds while `version` is that of the openings.
    var longestAdmitted = TimeSpan.zero
    var version = 0
    var shortestRefused = TimeSpan.microseconds(.max)
  }

  /// Indices in `OfferedNodes`.
  let nodes: [Int]
  /// No task with more resources is admitted. Most shapes in a full cluster fail this cheap test.
  let largestRoom: Resources
  private var byShape: [Bounds] = []
  private var version = 1

  package init(on nodes: [Int], largestRoom: Resources = .zero) {
    self.nodes = nodes
    self.largestRoom = largestRoom
  }

  /// Whether a task is admitted that needs its room for some time. `nil`: unknown.
  @inline(__always) package func admits(_ shape: ShapeNumber, for span: TimeSpan) -> Bool? {
    guard shape.index < byShape.count else { return nil }
    let bounds = byShape[shape.index]
    if span >= bounds.shortestRefused { return false }
    return bounds.version == version && span <= bounds.longestAdmitted ? true : nil
  }

  package mutating func record(_ shape: ShapeNumber, for span: TimeSpan, isAdmitted: Bool) {
    while byShape.count <= shape.index { byShape.append(Bounds()) }
    if isAdmitted {
      byShape[shape.index].longestAdmitted = span
      byShape[shape.index].version = version
    } else {
      byShape[shape.index].shortestRefused = min(span, byShape[shape.index].shortestRefused)
    }
  }

  /// Notes that a task or a claim may have taken room.
  package mutating func forgetAdmissions() { version += 1 }
}
