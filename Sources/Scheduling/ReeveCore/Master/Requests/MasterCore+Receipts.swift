import ReeveModel

// A command takes effect once, because its receipt is journaled with its changes.
extension MasterCore {
  mutating func handle(
    once event: MasterEvent,
    as id: CommandID,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    if let receipt = cluster.state.receipts.receipt(for: id) {
      if let answer = MasterEffect(answering: event, with: receipt) { effects.append(answer) }
      return
    }
    let start = effects.count
    dispatch(event, at: now, into: &effects)
    guard let outcome = effects[start...].last?.outcome else { return }
    let answer = effects.removeLast()
    let receipt = cluster.state.makeReceipt(for: id, outcome, at: now.wall)
    commit(.receiptIssued(receipt, changes: effects[start...].count(where: \.isRecord)), into: &effects)
    effects.append(answer)
  }

  /// Answers with the receipt of a command. If there is none, one is issued for `outcome`.
  mutating func findReceipt(
    _ id: CommandID,
    issuing outcome: CommandReceipt.Outcome?,
    for request: RequestNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    if let outcome, cluster.state.receipts.receipt(for: id) == nil {
      commit(
        .receiptIssued(cluster.state.makeReceipt(for: id, outcome, at: now.wall), changes: 0),
        into: &effects
      )
    }
    effects.append(.receiptFound(request, cluster.state.receipts.receipt(for: id)))
  }
}
