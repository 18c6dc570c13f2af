extension RandomAccessCollection {
  /// The first index whose element satisfies `belongsInSecondPartition`. `endIndex`: none does.
  ///
  /// All elements that don't satisfy it must come first. This copies swift-algorithms, which cores may not
  /// import.
  /// - Complexity: O(log count).
  @inlinable package func partitioningIndex(where belongsInSecondPartition: (Element) -> Bool) -> Index {
    var low = startIndex
    var count = self.count
    while count > 0 {
      let half = count / 2
      let middle = index(low, offsetBy: half)
      if belongsInSecondPartition(self[middle]) {
        count = half
      } else {
        low = index(after: middle)
        count -= half + 1
      }
    }
    return low
  }
}
