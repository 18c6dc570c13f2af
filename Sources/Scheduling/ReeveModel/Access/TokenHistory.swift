/// The journaled replacements of the cluster's token. It has only hashes of tokens.
package struct TokenHistory: Hashable, Sendable {
  /// The tokens with which no master may lead.
  package var retired: [String] = []
  /// The token of the last replacement. Empty: there was none.
  package var current = ""
  /// Earlier tasks get no login, because the thief of a retired token may have submitted them.
  package var firstTrustedTask = TaskNumber(0)

  /// The ID of its `CredentialRecord`.
  package static let recordID = UInt64.max

  package init() {}

  package func admitLogin(of task: TaskNumber) throws(Refusal) {
    if task < firstTrustedTask {
      throw Refusal(
        .denied,
        "the task gets no login, because it was submitted before the cluster's token was replaced",
        hint: "submit the job again"
      )
    }
  }
}
