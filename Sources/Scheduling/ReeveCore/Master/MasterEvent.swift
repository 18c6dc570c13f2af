package import ReeveModel

/// An event for the master. Events of replaced sessions are ignored.
package enum MasterEvent: Sendable {
  /// The journal is replayed and the lease is held. The term is higher than any before.
  case leading(Term)
  case rackConnected(SessionNumber, RackHello)
  case rackRegistered(SessionNumber, RackReport)
  case rackReported(SessionNumber, RackReport)
  /// The session of a rack has closed, `silentFor` after its last message.
  case rackDisconnected(SessionNumber, silentFor: TimeSpan = .zero)
  /// A request for the rack scheduler of a node. `rack` is `nil`: the master chooses the rack.
  /// `credential` is the ID in the agent's certificate. 0: the agent has the cluster token.
  case nodeLocated(
    RequestNumber,
    node: String,
    rack: String?,
    credential: UInt64 = 0,
    isVirtual: Bool = false
  )
  /// A node can't reach its rack scheduler, but has reached another one. Both are named by their addresses.
  case rackUnreachable(node: String, at: String, reached: String)
  /// A node's request for the nodes that have, or will get, checkpoints of a task.
  case holdersSought(RequestNumber, TaskNumber, node: String)
  /// A user is about to submit a job or to subscribe a framework.
  case callerSeen(Caller)
  /// A validated job. `hasRoom` is false if the journal may have no space for it.
  case submitted(RequestNumber, JobSpec, hasRoom: Bool = true)
  /// The core raises this event itself, so that a run waits for archived jobs like any submission.
  case scheduleDue(JobSchedule.Key)
  /// A user's command for the selected tasks. Commands for the whole cluster select none.
  case ordered(RequestNumber, OperatorCommand, [TaskSelector], by: String = "")
  /// A request to remove a lost node.
  case forgetRequested(RequestNumber, node: String, by: String = "")
  case accessRequested(RequestNumber, AccessRequest, by: String = "")
  indirect case dataSetRequested(RequestNumber, DataSetRequest)
  /// A node has scanned a shared directory.
  indirect case dataSetScanned(RequestNumber, DataSetInventory, set: String, node: String)
  case asked(RequestNumber, Query)
  /// A request for copies of jobs, so that another thread can search them.
  case copiesWanted(RequestNumber, JobCopy.Selection)
  /// A request for views of tasks.
  case viewsWanted(RequestNumber, [TaskNumber])
  /// A request for the owners of jobs.
  case ownersWanted(RequestNumber, [JobID])
  /// A request for the job of an active attempt, and its owner.
  case attemptOwnerWanted(RequestNumber, AttemptID)
  /// A submission or a framework's request of a user who may not read the data of other users.
  indirect case restricted(MasterEvent)
  /// A command that may be a repeat: `ordered`, `forgetRequested`, or an `accessRequested` that changes a record.
  indirect case once(CommandID, MasterEvent)
  /// A request for the receipt of a command. With `issuing`, a command without one gets one.
  indirect case receiptWanted(RequestNumber, CommandID, issuing: CommandReceipt.Outcome?)
  case watchOpened(RequestNumber, [JobID])
  /// A request to follow one task. The client gets its state now and after each start, loss and end.
  case followOpened(RequestNumber, TaskSelector)
  /// A framework with validated settings opens a session. With `resuming`, it must still have that job.
  case frameworkSubscribed(SessionNumber, FrameworkInfo, resuming: JobID? = nil)
  case frameworkSaid(SessionNumber, RequestNumber, FrameworkRequest)
  case frameworkDisconnected(SessionNumber)
  /// The disk of the journal is nearly full, or has enough space again. Results can be journaled in both
  /// cases.
  case diskChanged(isLow: Bool)
  /// The result of an effect `provider`.
  indirect case providerReplied(ProviderReply)
  /// The answer to an effect `saveFiles`. `problem` says why some files have no copy. `nil`: all have one.
  indirect case filesSaved(FileSaveRequest, problem: String?)
  /// The answer to an effect `deliver`. `nil`: the channel has accepted the message.
  indirect case deliveryEnded(OutboundMessage, DeliveryFailure?)
  /// The answer to an effect `archive`. `false`: the jobs must stay.
  case archived(isStored: Bool)
  /// The answer to an effect `lookUp`: the jobs that match any of its keys. An incomplete archive may lack some.
  indirect case lookedUp(UInt64, Result<[ArchivedJob], Refusal>, isComplete: Bool = true)
  /// The client of a watch or follow has gone.
  case closed(RequestNumber)
}

extension MasterEvent {
  /// Whether the event changes nothing for the allocator, unless it commits an entry.
  var onlyReads: Bool {
    switch self {
    case .asked, .copiesWanted, .viewsWanted, .ownersWanted, .attemptOwnerWanted, .holdersSought, .callerSeen,
      .receiptWanted, .watchOpened, .followOpened, .dataSetRequested, .accessRequested, .closed, .lookedUp:
      true
    // The inner event decides.
    case .restricted, .once: true
    default: false
    }
  }
}

/// An effect for the master's runtime. Effects wait until earlier entries are durable, except those of
/// ``takeEarly()``.
package enum MasterEffect: Equatable, Sendable {
  case record(JournalEntry)
  case assign(SessionNumber, RackAssignment)
  case order(SessionNumber, RackCommands)
  /// Closes a rack's stream. Both sides log the message.
  case refuseRack(SessionNumber, String)
  case located(RequestNumber, Result<NodeLocation, Refusal>)
  case holdersFound(RequestNumber, CheckpointHolders)
  case submitted(RequestNumber, Result<Submission, Refusal>)
  case welcomed(SessionNumber, FrameworkWelcome)
  case offered(SessionNumber, [FrameworkOffer])
  case rescinded(SessionNumber, [OfferID], RescindReason)
  case updated(SessionNumber, [TaskUpdate])
  case inverseOffered(SessionNumber, [FrameworkInverseOffer])
  case replied(RequestNumber, Result<FrameworkReply, Refusal>)
  /// Closes a framework's stream.
  case refuseFramework(SessionNumber, Refusal)
  /// The number of tasks that a command changes.
  case obeyed(RequestNumber, Result<Int, Refusal>)
  /// The number of tasks that waited for the removed node.
  case forgotten(RequestNumber, Result<Int, Refusal>)
  /// The records that the request has listed, created, found or revoked.
  case accessAnswered(RequestNumber, Result<[CredentialRecord], Refusal>)
  /// `nil`: the command has no receipt.
  indirect case receiptFound(RequestNumber, Result<CommandReceipt, Refusal>?)
  indirect case answered(RequestNumber, Answer)
  case copied(RequestNumber, [JobCopy])
  indirect case progress(RequestNumber, JobProgress)
  case watchEnded(RequestNumber, Refusal?)
  indirect case followed(RequestNumber, TaskView)
  case followRefused(RequestNumber, Refusal)
  /// Calls the provider of a pool, without waiting for it.
  indirect case provider(ProviderCall)
  /// Asks an agent to copy its files, without waiting for it.
  indirect case saveFiles(FileSaveRequest)
  /// Tries once to send a message, without waiting for it. `nil`: its channel was removed.
  indirect case deliver(OutboundMessage, MessageChannel?)
  /// Stores jobs and the results of their tasks durably. Rows with the same numbers are replaced.
  case archive([ArchiveRow])
  /// Searches the archive. It needn't wait for the journal.
  case lookUp(UInt64, [ArchiveKey])
  /// Warns of consecutive tasks that stay completed, although they may have used files that a node has lost.
  indirect case resultsDoubted(firstTask: String, count: Int, node: String)
}

/// The rack of a node and its rack scheduler.
package struct NodeLocation: Equatable, Sendable {
  package var node: NodeNumber
  package var rack: RackNumber
  /// The address of the rack scheduler, as `host:port`.
  package var address: String
  package var generation: Generation
  /// The addresses of other rack schedulers that could take the rack.
  package var alternatives: [String]
}

/// The answer to a durable submission.
package struct Submission: Equatable, Sendable {
  package var id: JobID
  package var tasks: Int
  /// Whether the request was a repeat, with the key of a job or the name of an addition.
  package var isDuplicate: Bool
  /// The options that won't act.
  package var warnings: [Refusal] = []

  package init(id: JobID, tasks: Int, isDuplicate: Bool) {
    self.id = id
    self.tasks = tasks
    self.isDuplicate = isDuplicate
  }
}
