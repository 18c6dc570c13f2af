import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: schedules") struct ScheduleTests {
  private var master = MasterStory()

  private mutating func set(
    _ name: String,
    of user: String,
    inputs: [String] = [],
    events: [MessageEvent] = [],
    overlap: JobSchedule.Overlap = .skip
  ) throws {
    var job = JobSpec.of(1, id: "")
    job.user = user
    job.templates[0].inputs = inputs
    job.notes.notify.events = events
    job.label(asRunOf: name)
    var schedule = JobSchedule(name: name, cron: try CronLine("* * * * *"), zone: "UTC", job: job)
    schedule.overlap = overlap
    master.order(.schedule(.set(schedule, .utc)))
  }

  @Test(.slow) mutating func `runs start on time in bounded turns, and users take turns`() throws {
    for i in 0..<300 { try set("s\(i)", of: "ada") }
    try set("s", of: "zoe")
    // The story begins 20 seconds after a full minute.
    master.time = 39_900
    master.turn()
    #expect(master.newEntries.isEmpty && master.core.nextDeadline == Instant(microseconds: 40_000_000))
    master.time = 40_000
    master.turn()
    let users = master.core.state.jobs.jobs.map { $0.spec.user }
    #expect(users.count < 200 && users.starts(with: ["ada", "zoe"]))
    #expect(master.core.nextDeadline == Instant(microseconds: 40_000_001))
    for _ in 0..<3 { master.turn() }
    #expect(master.core.state.jobs.jobs.count == 301)
  }

  /// Moves to a planned time, counted from 0, and returns the messages of that turn.
  private mutating func messages(atMinute minute: Int64) -> [OutboundMessage] {
    master.time = 40_000 + 60_000 * minute
    master.turn()
    return master.sent.compactMap { if case .deliver(let message, _) = $0 { message } else { nil } }
  }

  @Test(arguments: [Caller.Origin.token, .local])
  mutating func `runs end with the last token of a remote user, who hears of that once`(origin: Caller.Origin)
    throws
  {
    var channel = MessageChannel(name: "own")
    channel.ciphertext = [1]
    master.order(.channel(.set(channel)))
    let expiry = WallTime(microseconds: 1_700_000_030_000_000)
    let token = CredentialRecord(id: 5, .user(Caller(user: "ada", access: .user)), expires: expiry)
    master.turn(.accessRequested(master.request(), .create(token), by: "root"))
    master.turn(.callerSeen(Caller(user: "ada", access: .user, origin: origin)))
    try set("s", of: "ada", events: [.failed])
    let first = messages(atMinute: 0)
    #expect(master.core.state.jobs.jobs.count == (origin == .local ? 1 : 0))
    guard origin == .token else { return }
    #expect(first.count == 1 && first.allSatisfy { $0.text.contains("has expired") })
    for message in first { master.turn(.deliveryEnded(message, nil)) }
    #expect(messages(atMinute: 1).isEmpty)
  }

  @Test mutating func `missed runs and the first skip for a job are failures`() throws {
    for (name, events) in [("own", []), ("all", [MessageEvent.failed])] {
      var channel = MessageChannel(name: name)
      channel.ciphertext = [1]
      channel.subscriptions = events
      master.order(.channel(.set(channel)))
    }
    try set("s", of: "ada", events: [.failed])
    let missed = messages(atMinute: 2)
    #expect(missed.map(\.subject) == Array(repeating: "Schedule s failed: run missed", count: 2))
    #expect(missed.filter { $0.text.contains("Reason") }.map(\.channel) == ["own"])
    for message in missed { master.turn(.deliveryEnded(message, nil)) }
    let skipped = messages(atMinute: 3)
    #expect(skipped.count == 2 && skipped.contains { $0.text.hasSuffix("job 1 hasn't ended") })
    for message in skipped { master.turn(.deliveryEnded(message, nil)) }
    #expect(messages(atMinute: 4).isEmpty)
  }

  @Test mutating func `a finished run isn't requeued beside the next one`() throws {
    try set("s", of: "ada")
    _ = messages(atMinute: 0)
    master.order(.cancel, "1")
    _ = messages(atMinute: 1)
    master.order(.requeue(alsoEnded: true), "1")
    #expect(master.state(1) == .cancelled)
    master.order(.cancel, "2")
    master.order(.requeue(alsoEnded: true), "1")
    #expect(master.state(1) == .queued)
  }

  @Test mutating func `a new leader keeps the uploads of a schedule until it is removed`() throws {
    let upload = DataName(upload: try #require(DataChecksum(hexadecimal: String(repeating: "a", count: 64))))
    try set("s", of: "ada", inputs: [upload.description])
    var restoration = Restoration()
    var counts = [Int]()
    try master.core.state.forEachPart(at: .none) { try restoration.restore($0) }
    #expect(try restoration.finish().state == master.core.state)
    master = MasterStory(after: master.entries)
    for _ in 0..<2 {
      master.turn(.asked(master.request(), .fileNeeds([JobID(upload.set)], withInputs: true)))
      for case .answered(_, .fileNeeds(let needs)) in master.sent { counts.append(needs.inputs.count) }
      master.order(.schedule(.remove(JobSchedule.Key(user: "ada", name: "s"))))
    }
    #expect(counts == [1, 0])
  }

  /// Lets a new leader take over whose clock shows a planned time.
  private mutating func lead(atMinute minute: Int64) {
    master = MasterStory(after: master.entries, time: 40_000 + 60_000 * minute)
  }

  @Test mutating func `after a clock that was far ahead, a schedule continues and repeats no run`() throws {
    try set("s", of: "ada")
    lead(atMinute: 10_000)
    master.order(.cancel, "1")
    lead(atMinute: 1)
    #expect(master.core.state.jobs.jobs.count == 1)
    _ = messages(atMinute: 2)
    #expect(master.core.state.jobs.jobs.count == 2)
    master.order(.cancel, "2")
    lead(atMinute: 10_000)
    #expect(master.core.state.jobs.jobs.count == 2)
    _ = messages(atMinute: 10_001)
    #expect(master.core.state.jobs.jobs.count == 3 && master.replayed == master.core.state)
  }

  @Test(arguments: [JobSchedule.Overlap.replace, .queue])
  mutating func `only a replaced run doesn't count towards the pending tasks`(overlap: JobSchedule.Overlap)
    throws
  {
    master.turn(.callerSeen(Caller(user: "ada", access: .user, origin: .local)))
    var change = UserChange(name: "ada")
    change.limits.pendingTasks = 1
    master.order(.user(change))
    try set("s", of: "ada", overlap: overlap)
    for minute: Int64 in 0...1 { _ = messages(atMinute: minute) }
    #expect(master.core.state.jobs.jobs.count == (overlap == .replace ? 2 : 1))
    #expect(master.state(1) == (overlap == .replace ? .cancelled : .queued))
  }
}
