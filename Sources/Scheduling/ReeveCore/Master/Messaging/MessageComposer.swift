import ReeveModel

/// Turns events into messages, and limits their number. A new leader starts with fresh rate limits.
struct MessageComposer: Sendable {
  /// The messages of subscriptions have their own limit, so that a user can't silence them.
  private struct Account: Hashable {
    let channel: String
    let owner: String
    let isSubscription: Bool
    let rateLimit: Int
  }

  private var limits: [Account: RateLimit] = [:]
  private var clusterLimits: [MessageEvent: RateLimit] = [:]
  /// The times until which events of the cluster are collected.
  private var collectionEnds: [MessageEvent: Instant] = [:]
  /// The problems of the unhealthy nodes. Health isn't journaled, so a new leader reports these nodes again.
  private var problems: [NodeNumber: String] = [:]
  /// The drains that have no message yet. They may have ended meanwhile.
  private var drains: [NodeNumber: DrainRecord] = [:]
  private var lastID: Int64?

  private static let hour = TimeSpan.seconds(3_600)
  /// The nodes of a rack are lost within this time, so they share a message.
  private static let collectionTime = TimeSpan.seconds(3)
  /// After a burst of five messages, each event of the cluster is collected for this time.
  private static let clusterInterval = TimeSpan.seconds(60)
  /// The limits for pending messages. Events of the cluster may double them, so that jobs can't crowd them out.
  private static let pendingMax = (ofUser: 1_000, total: 10_000)

  var nextDeadline: Instant? { collectionEnds.values.min() }

  mutating func announce(_ event: MessageEvent, of job: JobProgress, in state: ClusterState, at now: Now)
    -> MessageChange
  {
    let sources = [job.number.rawValue]
    // A job that was retried in the turn of its end will end again.
    guard event == .started || state.jobs.isOver(job.number) else {
      return .announced(event, sources: sources, [])
    }
    let message = OutboundMessage(event, of: job)
    let spec = state.jobs[job.number].spec
    var refusal: Refusal?
    do throws(Refusal) { try state.checkRights(of: job.number, at: now) } catch { refusal = error }
    let messages = address(message, about: spec, refusal: refusal, in: state.messages, at: now)
    return .announced(event, sources: sources, messages)
  }

  /// The messages about a planned time without a job. Only the owner's has the reason, which can name secrets and files.
  mutating func announce(_ run: ScheduleRun, of schedule: JobSchedule, in state: ClusterState, at now: Now)
    -> [OutboundMessage]
  {
    let message = OutboundMessage(run, of: schedule, state.schedules.rules(of: schedule))
    var refusal: Refusal?
    // The owner hears once that the schedule has lost its rights.
    if schedule.runs.last?.reason == run.reason {
      do throws(Refusal) { try state.checkRights(of: schedule, at: now) } catch { refusal = error }
    }
    return address(
      message,
      adding: "\nReason: \(run.reason)",
      about: schedule.job,
      refusal: refusal,
      in: state.messages,
      at: now
    )
  }

  /// Returns the message that a job requests, with `details`, and those of subscriptions.
  ///
  /// With `refusal`, the owner has no rights any more, and the job's own message fails.
  private mutating func address(
    _ message: OutboundMessage,
    adding details: String = "",
    about job: JobSpec,
    refusal: Refusal?,
    in table: MessageTable,
    at now: Now
  ) -> [OutboundMessage] {
    let rule = job.notes.notify
    var message = message
    var messages = Self.copies(of: message, in: table)
    let isIgnored = rule.isBestEffort && (try? table.destination(of: rule, user: job.user)) == nil
    let isRequested = rule.events.contains { $0 == message.event || $0 == .ended && message.event == .failed }
    if !isIgnored, isRequested {
      message.user = job.user
      message.channel = rule.channel
      message.text += details
      do throws(Refusal) {
        (message.channel, message.recipients) = try table.destination(of: rule, user: job.user)
        if let refusal { throw refusal }
      } catch {
        message.state = .failed
        message.problem = error.message
      }
      message = admit(message, of: job.user, to: table, at: now)
      if message.state == .pending {
        messages.removeAll { $0.channel == message.channel && $0.recipients == message.recipients }
      }
    }
    messages = messages.map { admit($0, of: job.user, to: table, at: now) }
    return message.id == 0 ? messages : [message] + messages
  }

  /// Follows the health of a node. Maintenance windows and interruptions are no faults.
  /// - Returns: The event, if the node has become unhealthy and a channel has subscribed to that.
  mutating func recordHealth(of node: NodeStatus, in state: ClusterState) -> MessageChange? {
    let isFaulty =
      !node.health.isHealthy && node.state != .lost && node.health.interruption == nil
      && state.registry.drains[node.number]?.isMaintenance != true
    let isNew = isFaulty && problems[node.number] == nil
    problems[node.number] = isFaulty ? node.health.problem : nil
    guard isNew, !state.messages.subscribers(of: .nodeUnhealthy).isEmpty else { return nil }
    return .occurred(.nodeUnhealthy, sources: [node.number.rawValue])
  }

  /// Keeps the reason of a drain for its message. Call this before the drain changes.
  mutating func keepDrain(of node: NodeNumber, in state: ClusterState) {
    guard state.messages.unannounced[.nodeDrained]?.contains(node.rawValue) == true else { return }
    if let drain = state.registry.drains[node] { drains[node] = drain.record }
  }

  /// Announces the events of the cluster whose collection has ended.
  mutating func announceCollected(in state: ClusterState, at now: Now) -> [MessageChange] {
    MessageEvent.ofSubscriptions.compactMap { event -> MessageChange? in
      guard let sources = state.messages.unannounced[event] else { return nil }
      if collectionEnds[event] == nil {
        let wait = clusterLimits[event, default: RateLimit(burst: .seconds(300))]
          .charge(Self.clusterInterval, at: now.boot, longest: Self.clusterInterval)
        collectionEnds[event] = now.boot + max(wait, event == .newLeader ? .zero : Self.collectionTime)
      }
      guard let end = collectionEnds[event], end <= now.boot else { return nil }
      collectionEnds[event] = nil
      let message = OutboundMessage(
        event,
        sources: sources.sorted(),
        problems: problems,
        drains: drains,
        in: state
      )
      if event == .nodeDrained { drains = [:] }
      let copies = message.map { Self.copies(of: $0, in: state.messages) } ?? []
      return .announced(
        event,
        sources: sources.sorted(),
        copies.map { admit($0, of: nil, to: state.messages, at: now) }
      )
    }
  }

  /// - Returns: The change, and the number that the command reports.
  mutating func change(for command: ChannelCommand, in table: MessageTable, at now: Now) throws(Refusal) -> (
    MessageChange, Int
  ) {
    switch command {
    case .set(let change, let fields):
      let old = table[change.name] ?? MessageChannel(name: change.name)
      let channel = try change.merged(into: old, resetting: fields)
      guard table[channel.name] != nil || table.channels.count < MessageChannel.countMax else {
        let problem = "the cluster has reached its limit of \(MessageChannel.countMax) channels"
        throw Refusal(.tooLarge, field: "name", problem, hint: "remove one with `reeve channels remove NAME`")
      }
      return (.channelSet(channel), 0)
    case .remove(let name):
      guard table[name] != nil else { throw MessageTable.unknown(name, field: "name") }
      return (.channelRemoved(name), table.pending.values.count { $0.channel == name })
    case .test(let rule, let user):
      guard table[rule.channel] != nil else { throw MessageTable.unknown(rule.channel, field: "name") }
      var message = OutboundMessage(.test, subject: "Test of channel \(rule.channel)", text: "User: \(user)")
      message.user = user
      (message.channel, message.recipients) = try table.destination(of: rule, user: user)
      message = admit(message, of: user, to: table, at: now)
      return (.recorded([message]), Int(message.id))
    }
  }

  /// One message for each channel that has subscribed to its event.
  private static func copies(of message: OutboundMessage, in table: MessageTable) -> [OutboundMessage] {
    table.subscribers(of: message.event).map { channel in
      var message = message
      message.channel = channel.name
      message.recipients = channel.recipients.map(channel.address)
      return message
    }
  }

  /// Numbers a message, and lets it fail if it exceeds a limit. `owner` has caused it. `nil`: the cluster.
  private mutating func admit(
    _ message: OutboundMessage,
    of owner: String?,
    to table: MessageTable,
    at now: Now
  ) -> OutboundMessage {
    var message = message
    let previousID = lastID ?? table.messages(matching: OutboundMessage.Filter()).first?.id ?? 0
    message.id = max(previousID + 1, now.wall.microseconds)
    lastID = message.id
    guard message.state == .pending, let rate = table[message.channel]?.rateLimit else { return message }
    let factor = owner == nil ? 2 : 1
    let count = table.pendingCounts[message.user, default: 0]
    if count >= factor * Self.pendingMax.ofUser || table.pending.count >= factor * Self.pendingMax.total {
      message.state = .failed
      message.problem = "too many messages are pending"
    } else if let owner {
      let account = Account(
        channel: message.channel,
        owner: owner,
        isSubscription: message.user.isEmpty,
        rateLimit: rate
      )
      var limit = limits[account] ?? RateLimit(burst: Self.hour)
      let cost = TimeSpan.microseconds(Self.hour.microseconds / Int64(rate))
      let problem = "\(owner.quoted) has reached the rate limit of \(Amounts.count(rate, "message")) per hour"
      if limit.admit(cost, at: now.boot) != nil {
        message.state = .failed
        message.problem = problem
      }
      if limit.debtEnd + cost > now.boot { message.text += "\nFurther messages may be dropped: \(problem)." }
      limits[account] = limit
    }
    return message
  }
}
