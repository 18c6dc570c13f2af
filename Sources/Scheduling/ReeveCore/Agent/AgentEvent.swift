package import ReeveModel

/// An event for the agent.
package enum AgentEvent: Sendable {
  /// The master has sent the number of the node.
  case placed(NodeNumber)
  /// A stream to a rack scheduler is open. The agent answers with its registration.
  case rackConnected(SessionNumber)
  case rackWelcomed(SessionNumber, Generation)
  /// This case is indirect, because events would otherwise be as large as the commands.
  indirect case rackOrdered(SessionNumber, NodeCommands)
  case rackDisconnected(SessionNumber)
  /// The supervisor has started an attempt.
  case started(AttemptID, WallTime)
  /// The whole process tree of an attempt is gone. The reason is that of the first kill command, or follows
  /// from the exit.
  case ended(TaskEnd)
  /// The processes of an attempt have ended, but the supervisor delays its result.
  case gone(AttemptID)
  /// New files are in the node's store. This event comes before the end of the task that wrote them.
  case stored([HeldData])
  /// A file has been fetched and verified.
  case fetched(DataItem)
  /// A file couldn't be fetched from an address. `isBusy`: the agent there is serving others.
  case fetchFailed(DataItem, from: String, String, isBusy: Bool = false)
  /// S3 has answered `findObjects`, or has failed to.
  indirect case objectsFound(AttemptID, ObjectSearchResult)
  indirect case sharedFound(AttemptID, DataSetSearchResult)
  /// The files in the share with this name have changed.
  case dataSetScanned(String, DataSetIndex)
  /// The object storage has these files.
  case foundInStorage([DataItem])
  /// The object storage couldn't be searched for these files.
  case storageFailed([DataName], String)
  /// Files of the store are missing or damaged.
  case dataLost([DataName])
  /// A launch didn't start, because inputs were missing when its sandbox was prepared. This event comes after
  /// `dataLost`.
  indirect case inputsLost(AgentEffect.Spawn)
  /// A running program has written its state and requests a checkpoint.
  case checkpointAsked(AttemptID)
  /// The directory of an attempt was saved, or the save has failed.
  case checkpointMade(AttemptID)
  case resizeAsked(ResizeRequest)
  /// The memory in use, in bytes, by an attempt that may grow.
  case usesMemory(AttemptID, Int64)
  /// Other agents have fetched this number of bytes.
  case served(Int64)
  /// The result of a health check, as one line. `nil`: it has passed.
  case checked(HealthCheck, problem: String?)
  case diskMeasured(DiskSample)
  /// The resources that the machine uses.
  case used(NodeUse)
  indirect case driver(DriverEvent)
  case hookEnded(AttemptID, HookOutcome)
  /// The machine will be taken away after this time. `cause` says why and when, in one line.
  case interrupted(cause: String, within: TimeSpan)
  /// The machine stays after all.
  case interruptionWithdrawn
  /// The answer to `handOver`: all files that others need have a second copy.
  case handedOver
  /// The answer to `sync`: the files and this record are durable.
  indirect case synced(WriteRecord)
  /// The agent is about to exit. It reports nothing more, and makes a last sync.
  case leaving
}

/// An effect for the agent's runtime.
package enum AgentEffect: Equatable, Sendable {
  /// Stores the highest generation on disk, before any later effect.
  case obey(Generation)
  /// Stores the node's maintenance windows on disk, for the next agent.
  case storeWindows([Range<WallTime>])
  case state(SessionNumber, NodeRegistration)
  case report(SessionNumber, NodeReport)
  /// Starts attempts under the supervisor.
  case spawn([Spawn])
  /// Sends lines to running tasks, in this order.
  case notify([TaskMessage])
  /// Saves the directory that an attempt's checkpoint rule names, while the attempt runs.
  case save(AttemptID)
  /// Sends a signal to an attempt before its time limit or before a save.
  case warn(AttemptID, signal: Int32)
  case signal(AttemptID, TaskSignal)
  /// Changes the resources of a running attempt.
  /// Without `timeLimit`, that limit stays as it is.
  case resize(AttemptID, Resources, timeLimit: TimeSpan? = nil)
  /// Answers a resize request, by its ticket.
  case answer(UInt64, Result<Resources, Refusal>)
  /// Sends SIGTERM now, and SIGKILL to all processes after the grace period. The reason is recorded
  /// first.
  case kill(AttemptID, FailureReason, grace: TimeSpan)
  /// Deletes the supervisor's records of results that the master has stored.
  case forget([AttemptID])
  /// Fetches a file into the store. An incomplete file is continued.
  case fetch(DataItem, from: String, user: String)
  /// Stops a fetch. It still ends with `fetched` or `fetchFailed`.
  case stopFetch(DataName)
  /// Asks S3 for the current objects that the inputs of a launch name.
  case findObjects(AttemptID, [DataName])
  /// Asks the master for the files that these inputs select in shares.
  indirect case findShared(Spawn, [DataName])
  /// Searches the object storage for files that no node has offered.
  case searchStorage([DataName])
  /// Deletes files from the store.
  case dropData([DataName])
  indirect case driver(DriverEffect)
  indirect case hook(HookEffect)
  /// Copies the last files of an interrupted node elsewhere. No attempt is left that could write more.
  case handOver
  /// Syncs the file systems in the background, and then stores a record.
  indirect case sync(WriteTracker.Sync)
  /// Closes the stream, with a message for the log.
  case disconnect(SessionNumber, String)

  /// An attempt to start, with everything that the supervisor needs.
  package struct Spawn: Equatable, Sendable {
    package var attempt: AttemptID
    package var task: TaskNumber
    package var name: String
    package let shared: SharedTemplate
    package var arguments: [String]
    /// The index in the array. `nil`: the task isn't part of one.
    package var index: UInt32?
    /// The value of the array for this index. `nil`: the array has no values.
    package var value: String?
    /// Values of other tasks that the template refers to.
    package var outputs: [ReferredOutput]
    /// Files of the store to link into the sandbox.
    package var inputs: [DataName] = []
    /// The origins of the inputs that the master has bound after the launch.
    var lateOrigins: [DataName: AttemptID] = [:]
    /// The sizes of the inputs in S3, by their names with versions. `nil`: S3 hasn't been asked.
    package var objects: [DataName: Int64]?
    /// At most one element. The array keeps launches without shared inputs small.
    private var dataSetSearches: [DataSetSearch] = []
    package var dataSetSearch: DataSetSearch {
      get { dataSetSearches.first ?? DataSetSearch() }
      set { dataSetSearches = [newValue] }
    }
    /// The value of `DataCache.useClock` when the launch first looked for its inputs.
    var inputsSoughtAt: UInt64?
    /// The source of the inputs, for the result of the attempt. `nil`: there are none.
    package var locality: LocalityCounts?
    /// The custom resources that the attempt got.
    package var units: [CustomResourceAmount]
    /// The driver that runs the attempt, and its image. `nil`: the command runs directly on the node.
    package var image: ImageUse?
    /// `nil`: the task has one node.
    package var member: GangMember?

    package var job: JobID { shared.job }
    package var fileID: JobID { shared.fileID }
    package var template: TaskTemplate { shared.template }

    package init(
      attempt: AttemptID,
      task: TaskNumber,
      name: String,
      shared: SharedTemplate,
      arguments: [String],
      index: UInt32? = nil,
      value: String? = nil,
      outputs: [ReferredOutput] = [],
      units: [CustomResourceAmount] = []
    ) {
      self.attempt = attempt
      self.task = task
      self.name = name
      self.shared = shared
      self.arguments = arguments
      self.index = index
      self.value = value
      self.outputs = outputs
      self.units = units
    }

    /// Replaces placeholders in the command line, the environment and the directory.
    package var placeholders: Placeholders {
      Placeholders(job: job, task: name, attempt: attempt, index: index, value: value, outputs: outputs)
    }
  }
}

/// The template that launches have in common. They share it by reference, so that it isn't copied for each of
/// them.
package final class SharedTemplate: Hashable, Sendable {
  package let job: JobID
  /// See `JobSpec.fileID`.
  package let fileID: JobID
  /// The owner of the job.
  package let user: String
  package let template: TaskTemplate
  /// The task's rule. The templates of a gang's further members lack it, because the first one saves the state.
  package let checkpoint: CheckpointRule?

  package init(
    _ template: TaskTemplate,
    of job: JobID,
    fileID: JobID? = nil,
    user: String = "",
    firstMemberCheckpoint: CheckpointRule? = nil
  ) {
    checkpoint = firstMemberCheckpoint ?? template.checkpoint
    self.user = user
    self.template = template
    self.job = job
    self.fileID = fileID ?? job
  }

  /// The template for a member of a gang. Only the first has the task's input, output and time limit.
  ///
  /// The others end with it. A limit of their own could stop the command before its checkpoint is saved.
  func forMember(_ member: GangMember) -> SharedTemplate {
    guard member.rank > 0 else { return self }
    var reduced = template
    reduced.outputs = []
    reduced.outputFiles = .none
    reduced.checkpoint = nil
    reduced.standardInput = .empty
    reduced.hasTerminal = false
    reduced.timeLimit = nil
    reduced.warning = nil
    return SharedTemplate(
      reduced,
      of: job,
      fileID: fileID,
      user: user,
      firstMemberCheckpoint: template.checkpoint
    )
  }

  package static func == (a: SharedTemplate, b: SharedTemplate) -> Bool {
    a === b || a.job == b.job && a.fileID == b.fileID && a.user == b.user && a.template == b.template
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(job)
    hasher.combine(template)
  }
}
