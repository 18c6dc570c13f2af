import ReeveModel

/// The users that finished jobs count against while they are in memory.
///
/// A user that keeps the job of another one there pays for it. Otherwise a dependency could lock its owner out.
struct FinishedJobPayers: Sendable {
  private var transfers: [JobNumber: (owner: String, payer: String, bytes: Int)] = [:]
  /// The bytes that each user pays for others, minus those that others pay.
  private(set) var balances: [String: Int] = [:]
  /// The bytes of each payer that couldn't move to the archive at the last review.
  private(set) var pinnedBytes: [String: Int] = [:]

  func payer(of head: JobNumber, in jobs: JobTable) -> String {
    transfers[head]?.payer ?? jobs[head].spec.user
  }

  /// `nil`: the owner pays.
  mutating func setPayer(_ payer: String?, of head: JobNumber, in jobs: JobTable) {
    if let old = transfers.removeValue(forKey: head) { move(old.bytes, from: old.payer, to: old.owner) }
    guard let payer, payer != jobs[head].spec.user, jobs.hasEnded(head) else { return }
    transfers[head] = (jobs[head].spec.user, payer, jobs.storedBytes(of: head))
    move(jobs.storedBytes(of: head), from: jobs[head].spec.user, to: payer)
  }

  private mutating func move(_ bytes: Int, from source: String, to target: String) {
    for (user, change) in [(source, -bytes), (target, bytes)] {
      let balance = balances[user, default: 0] + change
      balances[user] = balance == 0 ? nil : balance
    }
  }

  /// Charges the jobs that must stay to the users that need them.
  mutating func review(pinned: [JobNumber: UserNumber], in jobs: JobTable) {
    for (head, transfer) in transfers { setPayer(transfer.payer, of: head, in: jobs) }
    pinnedBytes = [:]
    for (head, user) in pinned where jobs.isOver(head) {
      setPayer(jobs.users[user].name, of: head, in: jobs)
      pinnedBytes[jobs.users[user].name, default: 0] += jobs.storedBytes(of: head)
    }
  }

  func violations(in jobs: JobTable) -> [String] {
    transfers.keys.filter { !jobs.has($0) }.sorted().map { "job \($0) has left, but a user pays for it" }
  }
}
