import ReeveModel
import Synchronization

/// Remembers the results of commands by their request ID, so that a repeated call changes nothing.
///
/// The results are only in the memory of the leader.
final class RecentCommands: Sendable {
  /// The commands that are remembered for each user.
  private static let rememberedMax = 1_000

  private struct RecentCommand {
    let key: String
    let fingerprint: Int
    let result: Task<Result<Int, Refusal>, Never>
  }

  private let byUser = Mutex<[String: [RecentCommand]]>([:])

  /// Runs a command, or waits for the result of an earlier call with the same key.
  ///
  /// A rejected command is forgotten, because it has changed nothing.
  /// - Throws: `conflict` if the earlier call had another `fingerprint`, and the errors of `command`.
  func runOnce(
    _ key: String,
    by user: String,
    fingerprint: Int,
    _ command: @escaping @Sendable () async throws(Refusal) -> Int
  ) async throws(Refusal) -> Int {
    let entry = byUser.withLock { byUser in
      if let recentCommand = byUser[user]?.last(where: { $0.key == key }) { return recentCommand }
      let result = Task<Result<Int, Refusal>, Never> {
        do throws(Refusal) { return .success(try await command()) } catch { return .failure(error) }
      }
      let entry = RecentCommand(key: key, fingerprint: fingerprint, result: result)
      byUser[user] = (byUser[user] ?? []).suffix(Self.rememberedMax - 1) + [entry]
      return entry
    }
    guard entry.fingerprint == fingerprint else { throw .reusedRequestID }
    let result = await entry.result.value
    if case .failure = result { byUser.withLock { $0[user]?.removeAll { $0.result == entry.result } } }
    return try result.get()
  }
}

extension Refusal {
  static let reusedRequestID = Refusal(
    .conflict,
    field: "request_id",
    "the request ID was already used for a different request",
    hint: "use a new ID for each request"
  )
}
