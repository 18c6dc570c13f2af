/// An error with data or a checkpoint, described for users.
package struct DataError: Error, Hashable, CustomStringConvertible {
  package enum Kind: Sendable {
    /// The data doesn't exist.
    case missing
    /// The content differs from what was expected.
    case damaged
    /// A system call or a program failed.
    case system
  }

  package var kind: Kind
  package var description: String

  package init(_ kind: Kind, _ description: String) {
    self.kind = kind
    self.description = description
  }
}
