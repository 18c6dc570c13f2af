/// Which jobs still need their files, as the master tells an agent that wants to remove some.
package struct FileNeeds: Hashable, Sendable {
  /// The time for which files are kept after the end of their job.
  package var keptFor: TimeSpan
  /// Jobs that have unfinished tasks, or can get more.
  package var unfinished: [JobID]
  /// Jobs that have ended, but whose files are still kept.
  package var recent: [JobID]
  /// Other jobs whose data is an input of unfinished tasks.
  package var inputs: [JobID]
  /// Jobs that the master doesn't know, for example because its journal was lost.
  package var unknown: [JobID]
  /// Whether the master has jobs of more than one user.
  package var hasSeveralUsers = false

  package init(
    keptFor: TimeSpan,
    unfinished: [JobID] = [],
    recent: [JobID] = [],
    inputs: [JobID] = [],
    unknown: [JobID] = []
  ) {
    self.keptFor = keptFor
    self.unfinished = unfinished
    self.recent = recent
    self.inputs = inputs
    self.unknown = unknown
  }
}
