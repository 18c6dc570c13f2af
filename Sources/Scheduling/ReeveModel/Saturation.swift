/// Arithmetic that stops at the largest and smallest `Int64`.
///
/// Amounts come from users and other processes. An overflow would crash the leader, and then each of its
/// successors.
extension Int64 {
  @inlinable package func saturatingAdd(_ other: Int64) -> Int64 {
    let (sum, isOver) = addingReportingOverflow(other)
    return isOver ? (self < 0 ? .min : .max) : sum
  }

  @inlinable package func saturatingSubtract(_ other: Int64) -> Int64 {
    let (difference, isOver) = subtractingReportingOverflow(other)
    return isOver ? (self < 0 ? .min : .max) : difference
  }

  @inlinable package func saturatingMultiply(_ other: Int64) -> Int64 {
    let (product, isOver) = multipliedReportingOverflow(by: other)
    return isOver ? ((self < 0) == (other < 0) ? .max : .min) : product
  }

  /// The nearest number within `bounds`.
  @inlinable package func clamped(to bounds: ClosedRange<Int64>) -> Int64 {
    Swift.min(Swift.max(self, bounds.lowerBound), bounds.upperBound)
  }
}
