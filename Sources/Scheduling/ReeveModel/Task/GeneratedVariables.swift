/// The list of the variables that Reeve has set for a task. Clients in the task don't pass these on to new jobs.
///
/// The task has the list in a variable, with spaces between its marks. Each program that sets variables extends it.
/// Names that start with `REEVE_` need no mark.
///
/// | Mark | Meaning |
/// |---|---|
/// | `NAME:VALUE` | The variable is Reeve's as long as it has this value. |
/// | `NAME` | The variable is Reeve's with any value. Secrets and values with spaces have this form. |
/// | `PATH:DIRECTORY` | Reeve has added the directory. |
package enum GeneratedVariables {
  package static let listName = "REEVE_GENERATED"

  /// The mark of a variable that Reeve has set to `value`.
  package static func mark(of name: String, value: String) -> String {
    value.contains(" ") ? name : "\(name):\(value)"
  }

  /// Returns the user's part of the variables of a process. `list` is `nil` outside of a task.
  package static func removing(_ list: String?, from variables: [String: String]) -> [String: String] {
    guard let list = list.map({ " \($0) " }) else { return variables }
    var kept = variables.filter { !list.contains(" \($0.key) ") && !list.contains(" \($0.key):\($0.value) ") }
    kept["PATH"] = kept["PATH"]?.split(separator: ":", omittingEmptySubsequences: false)
      .filter { !list.contains(" PATH:\($0) ") }.joined(separator: ":")
    return kept
  }
}
