import Glibc
package import Logging
package import NIOCore
package import ReeveModel
import Synchronization

/// The budgets of a master's users. gRPC and HTTP share them.
package final class UserBudgets: Sendable {
  /// The tasks of this account have the level `user`, but it controls the master anyway.
  private let owner = userName(of: geteuid())
  private let log: Logger
  private let onFreedMemory: @Sendable () -> Void
  private let state = Mutex<(rates: [String: Int64], budgets: [String: UserBudget])>(([:], [:]))

  /// `onFreedMemory` is called when a user holds far fewer bytes than before. It must not block.
  package init(log: Logger, onFreedMemory: @escaping @Sendable () -> Void) {
    self.log = log
    self.onFreedMemory = onFreedMemory
  }

  package func apply(_ record: UserRecord) {
    state.withLock { state in
      state.rates[record.name] = record.limits.requestsPerSecond
      for (user, budget) in state.budgets { budget.setRate(Self.rate(of: user, in: state.rates)) }
    }
  }

  /// `nil`: the caller is an operator without a rate of their own.
  package func budget(of caller: Caller, on channel: any NIOCore.Channel) -> ConnectionBudget? {
    let user = caller.user
    return state.withLock { state -> UserBudget? in
      if caller.access == .operator || user == owner, state.rates[user] ?? .max == .max { return nil }
      if state.budgets[user] == nil {
        state.budgets[user] = UserBudget(
          of: user,
          rate: Self.rate(of: user, in: state.rates),
          log: log,
          onFreedMemory: onFreedMemory
        )
      }
      return state.budgets[user]
    }?.connection(on: channel)
  }

  private static func rate(of user: String, in rates: [String: Int64]) -> Int64 {
    rates[user] ?? rates[UserRecord.defaultName] ?? UserLimits.builtIn.requestsPerSecond ?? .max
  }
}
