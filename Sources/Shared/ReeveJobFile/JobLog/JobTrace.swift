package import ReeveModel

/// The jobs of a log, with their submit times, run times and sizes.
///
/// The log comes from a real machine or from a model of one.
package struct JobTrace: Equatable, Sendable {
  /// The jobs in the order of the file.
  package var jobs: [LoggedJob] = []
  /// The number of jobs that were read, including omitted ones.
  package var lines = 0
  /// The number of omitted jobs, by reason.
  package var dropped: [Omission: Int] = [:]
  /// The name of the machine in the header.
  package var computer: String?
  /// The number of processors in the header.
  package var cores: Int?

  package init() {}

  package struct LoggedJob: Equatable, Sendable {
    package var number: Int
    /// The time since the beginning of the log.
    package var submit: TimeSpan
    package var run: TimeSpan
    package var cores: Int
    /// The requested memory per core, in bytes.
    package var memoryPerCore: Int64
    /// The user's estimate of the run time. The limit is at least `run`, because a replay stops no job early.
    package var limit: TimeSpan
    /// The number of the user. Logs contain no names.
    package var user: UserNumber

    package init(
      number: Int,
      submit: TimeSpan,
      run: TimeSpan,
      cores: Int,
      memoryPerCore: Int64 = 0,
      limit: TimeSpan? = nil,
      user: UserNumber = UserNumber(0)
    ) {
      self.number = number
      self.submit = submit
      self.run = run
      self.cores = cores
      self.memoryPerCore = memoryPerCore
      self.limit = max(limit ?? run, run)
      self.user = user
    }
  }

  /// The reason for omitting a job.
  package enum Omission: String, CaseIterable, Sendable {
    case noRunTime = "run time unknown"
    case noCores = "processors unknown"
    case neverStarted = "never started"
    case tooLarge = "larger than the machine"
  }
}
