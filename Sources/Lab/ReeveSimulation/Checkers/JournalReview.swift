package import ReeveModel

/// Checks the entries of a whole journal with the checkers that need nothing else.
///
/// - Returns: a sentence for each problem. Tasks that haven't ended are problems, too, because the cluster is
///   at rest.
package func reviewJournal(_ entries: some Sequence<JournalEntry>) -> [String] {
  var checkers: [any Checker] = [
    Attempts(), SingleEndCheck(), Dependencies(), PolicyOrder(), Cancellation(), Fences(), UniqueNumbers(),
  ]
  var ledger = ReferenceLedger()
  for (index, entry) in entries.enumerated() {
    for i in checkers.indices {
      let violations = checkers[i].observe(.durable(entry), ledger)
      // Later findings could be consequences of this one.
      guard violations.isEmpty else {
        return violations.map { "fact \(index + 1), against \"\(type(of: checkers[i]).invariant)\": \($0)" }
      }
    }
    ledger.apply(entry)
  }
  return ledger.unfinished
}
