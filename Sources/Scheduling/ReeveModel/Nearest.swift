/// Finds the word that the user probably meant, by edit distance.
///
/// Edits are insertions, deletions, replacements and swaps of neighbours. Case is ignored. The limit is one
/// edit per three letters, and three in total. The first of equally near words wins.
/// - Complexity: O(letters of `candidates` × letters of `word`). Words of a very different length are skipped.
package func nearest(to word: String, among candidates: some Sequence<String>) -> String? {
  // No known word is longer. Two texts of a megabyte would take hours.
  guard word.utf8.count <= Limits.nameBytes else { return nil }
  let wordBytes = Array(word.lowercased().utf8)
  var limit = min(3, max(1, wordBytes.count / 3))
  var best: String?
  for candidate in candidates where abs(candidate.utf8.count - wordBytes.count) <= limit {
    let distance = editDistance(wordBytes, Array(candidate.lowercased().utf8))
    guard distance <= limit, distance < wordBytes.count else { continue }
    best = candidate
    limit = distance - 1
    if limit < 0 { break }
  }
  return best
}

/// The hint for an unknown word: `did you mean "memory"?`. `nil`: no word is near.
package func suggestion(for word: String, among candidates: some Sequence<String>) -> String? {
  nearest(to: word, among: candidates).map { "did you mean \($0.quoted)?" }
}

/// Computes the optimal string alignment distance over bytes, with three rows in memory.
private func editDistance(_ a: [UInt8], _ b: [UInt8]) -> Int {
  var beforeLast: [Int] = []
  var last = Array(0...b.count)
  for i in a.indices {
    var row = [i + 1]
    row.reserveCapacity(b.count + 1)
    for j in b.indices {
      var cost = min(last[j + 1] + 1, row[j] + 1, last[j] + (a[i] == b[j] ? 0 : 1))
      if i > 0, j > 0, a[i] == b[j - 1], a[i - 1] == b[j] { cost = min(cost, beforeLast[j - 1] + 1) }
      row.append(cost)
    }
    beforeLast = last
    last = row
  }
  return last[b.count]
}

extension Refusal {
  /// The warning for a custom resource that isn't among the `known` ones.
  package static func unknownResource(_ name: String, known: Set<String>, field: String) -> Refusal {
    let names = known.sorted() + ["cpus", "memory", "disk"]
    let likely = names.first { $0.hasPrefix(name) } ?? nearest(to: name, among: names)
    let hint = likely.map { "did you mean \($0.quoted)?" } ?? "list the resources with `reeve nodes -o wide`"
    return Refusal(.noMatchingNode, field: field, "no node has the resource \(name.quoted)", hint: hint)
  }
}
