/// A program of the operator that an agent runs before or after each attempt.
package enum TaskHook: String, Sendable, CaseIterable {
  case prolog
  case epilog
}
