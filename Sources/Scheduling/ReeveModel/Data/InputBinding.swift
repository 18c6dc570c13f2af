/// The files that the master has chosen for the inputs of a launch. It travels among the launch's values.
package struct InputBinding: Equatable, Sendable {
  /// The attempt that wrote each input that isn't a pattern, in their order. `.none`: no task has written it.
  package var origins: [AttemptID] = []
  /// The other files of the task's job that its patterns select.
  package var matches: [DataName] = []

  /// No placeholder has this name.
  package static let key = "/"

  package init() {}

  /// The first line has the origins, and each further one a match. No name contains a control character.
  package var value: ReferredOutput {
    let head: String = origins.map { $0.description }.joined(separator: " ")
    return ReferredOutput(
      name: Self.key,
      value: ([head] + matches.map { $0.description }).joined(separator: "\n")
    )
  }

  init(parsing text: String) throws(Refusal) {
    let lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    origins = lines[0].split(separator: UInt8(ascii: " ")).map { AttemptID(text: Substring($0)) ?? .none }
    for line in lines.dropFirst() { matches.append(try DataName(parsing: String(Substring(line)))) }
  }
}
