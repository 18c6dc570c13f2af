package import ReeveModel

/// Something that a node keeps for a user, and that is copied to another node as a whole.
package enum KeptItem: Hashable, Sendable {
  /// Both streams of an attempt.
  case output(ArchivedAttempt)
  /// The fact that an attempt has printed nothing. Its node has no file for that, and a keeper has an empty output.
  case silence(ArchivedAttempt)
  case sandbox(ArchivedAttempt)
  /// A file of the store.
  case data(DataName)

  /// The job. For an upload, its data set.
  package var job: JobID {
    switch self {
    case .output(let attempt), .silence(let attempt), .sandbox(let attempt): attempt.job
    case .data(let name): JobID(name.set)
    }
  }

  /// `nil`: the item is data.
  package var attempt: ArchivedAttempt? {
    switch self {
    case .output(let attempt), .silence(let attempt), .sandbox(let attempt): attempt
    case .data: nil
    }
  }

  /// `nil`: the item belongs to an attempt.
  package var dataName: DataName? { if case .data(let name) = self { name } else { nil } }

  package var isSilence: Bool { if case .silence = self { true } else { false } }
  package var isSandbox: Bool { if case .sandbox = self { true } else { false } }
}

extension ArchivedAttempt {
  /// The ID under which the attempt's files are kept.
  package var job: JobID { JobID(String(task.prefix { $0 != "/" })) }

  /// The attempt as the archive lists it, which doesn't know the names of tasks.
  package var withoutTaskName: ArchivedAttempt { ArchivedAttempt(id, of: job.text, hasFailed: hasFailed) }
}
