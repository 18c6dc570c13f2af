/// An attempt that holds its resources on a node while its command doesn't run.
package struct AttemptWait: Hashable, Sendable {
  package enum Cause: UInt32, CaseIterable, Sendable {
    /// The fetch of its image, or a slow clean-up.
    case driver
    /// A slow prolog or epilog.
    case hook
    /// Inputs that take long to find or to fetch.
    case inputs
  }

  package var attempt: AttemptID
  package var cause: Cause

  package init(_ attempt: AttemptID, for cause: Cause) {
    self.attempt = attempt
    self.cause = cause
  }
}
