import Foundation
import Glibc
import Logging
import Metrics
import ReeveCore
import ReeveRuntime
import ReeveModel
import ReeveReplication
import ReeveWire

/// Runs the master's core, and passes its effects on to streams and waiting requests.
final class MasterRuntime: Sendable {
  let log: Logger
  let cluster: ClusterID
  let token: Token
  let logins: LoginIssuer
  let certificate: ProcessCertificate
  let activeCredentials = ActiveCredentials()
  let budgets: UserBudgets
  let requests = SequenceGenerator()
  let sessions = SequenceGenerator()
  let racks = LockedDictionary<SessionNumber, Outbox<RackMessage>>()
  private let submissions = LockedDictionary<RequestNumber, PendingSubmission>()
  let commands = LockedDictionary<RequestNumber, Promise<Result<Int, Refusal>>>()
  let forgets = LockedDictionary<RequestNumber, Promise<Result<Int, Refusal>>>()
  let accessRequests = LockedDictionary<RequestNumber, Promise<Result<[CredentialRecord], Refusal>>>()
  let receipts = LockedDictionary<RequestNumber, Promise<Result<CommandReceipt, Refusal>?>>()
  let answers = LockedDictionary<RequestNumber, Promise<Answer>>()
  let copies = LockedDictionary<RequestNumber, Promise<[JobCopy]>>()
  let locations = LockedDictionary<RequestNumber, Promise<Result<NodeLocation, Refusal>>>()
  let holders = LockedDictionary<RequestNumber, Promise<CheckpointHolders>>()
  let watches = LockedDictionary<RequestNumber, Outbox<WatchMessage>>()
  let follows = LockedDictionary<RequestNumber, Outbox<FollowMessage>>()
  let frameworks = LockedDictionary<SessionNumber, Outbox<FrameworkMessage>>()
  let subscribers = LockedDictionary<SessionNumber, PendingSubscription>()
  private let frameworkRequests = LockedDictionary<RequestNumber, PendingRequest>()
  let nodes = NodeTunnels()
  let copySurveys = CopySurveys()
  let deliveries = Outbox<(OutboundMessage, MessageChannel?)>()
  let dataSetCalls = DataSetCalls()
  /// `nil`: the cluster has no object storage.
  let storage: ClusterStorage?
  let history: FileHistory
  let archive: JobArchive
  let keepFinished: TimeSpan
  let lookUps = DispatchQueue(label: "archive look-ups")
  let forecasts = ForecastQueue()
  let created = ContinuousClock.now
  let commitTimes = CommitTimes()
  let awsCache = AWSCache()
  /// The address of this master, and all masters. `nil`: it doesn't listen yet.
  let listeningGroup = LatestValue<(own: Address, group: MasterGroup)>()
  /// The addresses of the current masters, comma-separated, for clients, racks and nodes.
  let masterList = LatestValue<String>()
  /// The last calls of agents that are too new, by node.
  let incompatibleNodes = LockedDictionary<String, PeerCheck.Rejection>()
  private let offers = Metric.offers.counter
  private let refusalCounter = Metric.refused.counter
  let room: JournalCapacity
  private let clock: BootClock
  let loop: CoreLoop<MasterCore>

  /// A message to a rack. The stream's task encodes it.
  indirect enum RackMessage: Sendable {
    case assignment(RackAssignment)
    case orders(RackCommands)
    case part(RackCommands)
    case tunnels([UInt32: UInt64])
    case heartbeat
    case refused(String)
  }

  enum WatchMessage: Sendable {
    case progress(JobProgress)
    case ended(Refusal?)

    var job: JobNumber? { if case .progress(let progress) = self { progress.number } else { nil } }
  }

  enum FollowMessage: Sendable {
    case changed(TaskView)
    case refused(Refusal)
  }

  /// A message to a framework. The stream's task encodes it.
  enum FrameworkMessage: Sendable {
    case welcome(FrameworkWelcome)
    case offers([FrameworkOffer])
    case rescinded([OfferID], RescindReason)
    case updates([TaskUpdate])
    case inverseOffers([FrameworkInverseOffer])
    case reply(UInt64, Result<FrameworkReply, Refusal>)
    case heartbeat
    case refused(Refusal)
  }

  /// A request of a framework that hasn't been answered yet.
  private struct PendingRequest: Sendable {
    let session: SessionNumber
    /// The number of the request in its session.
    let serial: UInt64
    /// The bytes reserved in the journal for this request.
    let room: Int
  }

  /// A framework's subscription whose result isn't in the audit file yet.
  struct PendingSubscription: Sendable {
    let id: JobID
    let permit: Permit

    func record(_ refusal: Refusal?) { permit.record("subscribe", object: id.text, refusal: refusal) }
  }

  private struct PendingSubmission: Sendable {
    /// Empty: the core chooses the ID.
    let id: JobID
    let permit: Permit
    let reply = Promise<Result<Submission, Refusal>>()
    /// The bytes reserved in the journal for this submission.
    var room = 0

    /// Records the result here, because the client may disconnect before it reads the reply.
    func finish(_ result: Result<Submission, Refusal>) {
      switch result {
      case .success(let submission): permit.record("submit", object: submission.id.text)
      case .failure(let refusal): permit.record("submit", object: id.text, refusal: refusal)
      }
      reply.fulfill(result)
    }
  }

  init(_ files: MasterFiles, _ options: MasterOptions, token: Token, logins: LoginIssuer, log: Logger) throws
  {
    self.log = log
    budgets = UserBudgets(log: log, onFreedMemory: FreedMemory.trimSoon)
    cluster = files.cluster
    room = files.journal.room
    history = files.history
    archive = files.archive
    self.token = token
    keepFinished = options.keepFinished
    clock = BootClock()
    storage = try options.storage.map { try ClusterStorage($0, of: files.cluster) }
    self.logins = logins
    certificate = ProcessCertificate(.master, issuedBy: logins.authority)
    loop = CoreLoop(clock: clock)
  }

  /// Replays the journal after the snapshot, and starts the core in a new term.
  func start(
    _ files: sending MasterFiles,
    _ compactor: Compactor,
    _ settings: MasterCore.Settings,
    under lease: any Lease,
    after knownTerm: Term
  ) throws -> JournalWriter {
    var core = MasterCore(settings: settings, restoring: files.takeState())
    clock.advance(after: files.restored.wall)
    try files.replay { position, entries, wall, bytes in
      for entry in entries {
        files.repairArchive(entry, on: core.state)
        core.replay(entry)
      }
      clock.advance(after: wall)
      compactor.appended(bytes: bytes, at: position)
    }
    changeArchive { try archive.reconcile(with: core.state) }
    files.finishArchiveRepair()
    if let warning = clockWarning(clock) {
      log.warning("clock behind journal", metadata: ["reason": "\(warning)"])
    }
    try token.checkIsNotRetired(in: core.state)
    activeCredentials.replace(with: Set(core.state.credentials.records.keys))
    for record in core.state.userRecords.values { apply(record) }
    let term = try files.nextTerm(after: core.state.term, knownTerm)
    if !core.state.version.isCurrent {
      try files.raiseVersion(of: &core, at: clock.now().wall, log: log)
      compactor.appended(bytes: 0, at: files.position)
    }
    Metric.term.meter.set(term.rawValue)
    Metric.storeFull.meter.set(0)
    let writer = JournalWriter(
      under: lease,
      clock: clock,
      compactor: compactor,
      onDiskChange: { [self] in diskChanged($0) },
      perform: { [self] in perform($0) }
    ) { [log] error in
      log.critical("journal write failed, exiting", metadata: ["reason": "\(error)"])
      exit(1)
    }
    let snapshot = files.restored.position
    writer.start(files)
    compactor.start()
    log.info(
      "became leader",
      metadata: [
        "term": "\(term)", "snapshot": "\(snapshot)", "jobs": "\(core.state.jobs.jobs.count)",
        "tasks": "\(core.state.jobs.taskCount)",
      ]
    )
    post(.leading(term))
    updateZones(of: core.state.schedules)
    loop.start("master core", core: core) { [self] effects in
      startLookUps(in: effects)
      writer.submit(effects)
    }
    return writer
  }

  private func apply(_ record: UserRecord) {
    budgets.apply(record)
    activeCredentials.apply(record)
  }

  private func diskChanged(_ shortage: JournalError?) {
    if let shortage {
      log.error("disk nearly full, not accepting or starting tasks", metadata: ["reason": "\(shortage)"])
    } else {
      log.info("disk space recovered")
    }
    Metric.storeFull.meter.set(shortage == nil ? 0 : 1)
    post(.diskChanged(isLow: shortage != nil))
  }

  func stop() { loop.stop() }

  /// The writer's CPU time counts too, because the core waits while a large turn is encoded.
  func measureProgress(with writer: JournalWriter) -> CoreProgress {
    var progress = loop.measureProgress()
    progress.cpuTime += writer.threadClock.cpuTime
    return progress
  }

  /// Validates a job that the permit has admitted, and passes it to the core. The result is recorded.
  func submit(_ spec: JobSpec, by permit: Permit) -> Promise<Result<Submission, Refusal>> {
    StageTrace.shared?.end(.request)
    var submission = PendingSubmission(id: spec.id, permit: permit)
    let bytes: Int
    do throws(Refusal) { bytes = try Self.checkedBytes(of: spec) } catch {
      submission.finish(.failure(error))
      return submission.reply
    }
    let number = nextRequest()
    let hasRoom = room.promise(bytes)
    submission.room = hasRoom ? bytes : 0
    submissions.insert(submission, for: number)
    let event = MasterEvent.submitted(number, spec, hasRoom: hasRoom).limited(to: permit.caller)
    postSubmission([.callerSeen(permit.caller), event], bytes: bytes)
    return submission.reply
  }

  /// Registers a validated request of a framework. The framework gets an answer when the core has decided.
  /// - Returns: The event to post.
  func handle(_ request: FrameworkRequest, serial: UInt64, on session: SessionNumber) throws(Refusal)
    -> MasterEvent
  {
    var request = request
    var promisedBytes = 0
    if case .accept(let offers, let spec, _, let defaults) = request {
      let bytes = spec.wireBytesMax + defaults.count * SliceDefaults.wireBytesMax
      if let refusal = Self.refusal(ofBytes: bytes) { throw refusal }
      let hasRoom = room.promise(bytes)
      promisedBytes = hasRoom ? bytes : 0
      request = .accept(offers, spec, hasRoom: hasRoom, defaults: defaults)
    }
    let number = nextRequest()
    frameworkRequests.insert(
      PendingRequest(session: session, serial: serial, room: promisedBytes),
      for: number
    )
    return .frameworkSaid(session, number, request)
  }

  private func reply(_ request: RequestNumber, _ result: Result<FrameworkReply, Refusal>) {
    guard let pending = frameworkRequests.remove(request) else { return }
    room.release(pending.room)
    frameworks[pending.session]?.post(.reply(pending.serial, result))
  }

  /// Validates a job, and returns the most bytes that it takes in the journal.
  static func checkedBytes(of spec: JobSpec) throws(Refusal) -> Int {
    try spec.validate()
    let bytes = spec.wireBytesMax
    if let refusal = refusal(ofBytes: bytes) { throw refusal }
    try spec.checkRecord()
    return bytes
  }

  private static func refusal(ofBytes bytes: Int) -> Refusal? {
    guard bytes > JournalCapacity.payloadBytesMax else { return nil }
    return Refusal(
      .tooLarge,
      "the job takes up to \(bytes >> 20) MiB in the journal, but the limit is "
        + "\(JournalCapacity.payloadBytesMax >> 20) MiB",
      hint: "split it into several jobs"
    )
  }

  private func answer(_ request: RequestNumber, _ result: Result<Submission, Refusal>) {
    guard let submission = submissions.remove(request) else { return }
    room.release(submission.room)
    submission.finish(result)
  }

  private func logDoubtedResults(from task: String, count: Int, on node: String) {
    log.error(
      "completed tasks may be wrong after a power cut",
      metadata: ["first": "\(task)", "count": "\(count)", "node": "\(node)"]
    )
  }

  private func perform(_ effect: MasterEffect) {
    switch effect {
    // The entries of a turn are performed before its answers, so a new credential works at once.
    case .record(.accessChanged(.recorded(let record))): activeCredentials.insert(record.id)
    case .record(.accessChanged(.dropped(let ids))): activeCredentials.remove(ids)
    case .record(.limitChanged(.user(let record))): apply(record)
    case .record(let entry):
      commitTimes.recordEntry(entry)
      applyToArchive(entry)
    case .archive(let rows): store(rows)
    case .lookUp: break
    case .resultsDoubted(let task, let count, let node): logDoubtedResults(from: task, count: count, on: node)
    case .assign(let session, let assignment):
      log.notice(
        "rack assigned to scheduler",
        metadata: [
          "rack": "\(assignment.name)", "generation": "\(assignment.generation)", "session": "\(session)",
        ]
      )
      racks[session]?.post(.assignment(assignment))
    case .order(let session, var commands):
      for part in commands.removeParts() { racks[session]?.post(.part(part)) }
      racks[session]?.post(.orders(commands))
    case .refuseRack(let session, let reason):
      refusalCounter.increment()
      racks[session]?.post(.refused(reason))
    case .located(let request, let nodeLocation): locations.remove(request)?.fulfill(nodeLocation)
    case .provider(let call): callProvider(call)
    case .saveFiles(let request): saveFiles(request)
    case .deliver(let message, let channel): deliveries.post((message, channel))
    case .holdersFound(let request, let checkpointHolders):
      holders.remove(request)?.fulfill(checkpointHolders)
    case .submitted(let request, let result): answer(request, result)
    case .obeyed(let request, let result): commands.remove(request)?.fulfill(result)
    case .forgotten(let request, let result): forgets.remove(request)?.fulfill(result)
    case .accessAnswered(let request, let result): accessRequests.remove(request)?.fulfill(result)
    case .receiptFound(let request, let result): receipts.remove(request)?.fulfill(result)
    case .answered(let request, let answer): answers.remove(request)?.fulfill(answer)
    case .copied(let request, let jobCopies): copies.remove(request)?.fulfill(jobCopies)
    case .progress(let request, let progress): watches[request]?.post(.progress(progress)) { $0.job }
    case .welcomed(let session, let welcome):
      subscribers.remove(session)?.record(nil)
      frameworks[session]?.post(.welcome(welcome))
    case .offered(let session, let offers):
      self.offers.increment(by: offers.count)
      frameworks[session]?.post(.offers(offers))
    case .rescinded(let session, let offers, let reason):
      frameworks[session]?.post(.rescinded(offers, reason))
    case .updated(let session, let updates):
      // Each update can have some KiB, and clients limit the size of a message.
      for start in stride(from: 0, to: updates.count, by: 256) {
        frameworks[session]?.post(.updates(Array(updates[start...].prefix(256))))
      }
    case .inverseOffered(let session, let offers): frameworks[session]?.post(.inverseOffers(offers))
    case .replied(let request, let result): reply(request, result)
    case .refuseFramework(let session, let refusal):
      subscribers.remove(session)?.record(refusal)
      frameworks[session]?.post(.refused(refusal))
    case .watchEnded(let request, let refusal): watches[request]?.post(.ended(refusal))
    case .followed(let request, let task): follows[request]?.post(.changed(task)) { _ in request }
    case .followRefused(let request, let refusal): follows[request]?.post(.refused(refusal))
    }
  }
}
