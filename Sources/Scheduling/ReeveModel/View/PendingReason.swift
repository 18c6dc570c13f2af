/// Why a task is pending, in the one word that all lists show. An `Explanation` has the details.
///
/// The raw values are those of `PendingReason` in the public API, which describes each case.
package enum PendingReason: Int, Sendable, CaseIterable {
  case none, held, heldByOperator, dependency, beginTime, backOff, arrayLimit, noNode, limit, reserved
  case behindOthers, resources, assigned
}
