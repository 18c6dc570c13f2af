import Foundation
import ReeveModel
import ReeveReplication
import ReeveTestSupport
import Testing

@Suite("History of ended tasks") final class FileHistoryTests {
  private let directory = NSTemporaryDirectory() + "reeve-history-\(UUID())"
  private var firstSegment: String { directory + "/history/" + 0.padded(to: 20) }

  init() throws {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
  }
  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func end(_ task: UInt64, _ reason: FailureReason = .none) -> TaskEnd {
    var end = TaskEnd(
      attempt: AttemptID(task + 100),
      task: TaskNumber(task),
      node: NodeNumber(1),
      reason: reason,
      status: reason == .none ? 0 : 7,
      started: WallTime(microseconds: 5),
      ended: WallTime(microseconds: 9),
      usage: TaskEnd.Usage(cpu: .microseconds(1), memoryPeak: 2, readBytes: 3, writeBytes: 4)
    )
    end.earlier = 2
    if reason != .none {
      end.detail = TaskEnd.Detail(message: "why \(task)", stdoutTail: [1, 2], stderrTail: [])
    }
    return end
  }

  private func view(_ task: UInt64, details: Bool = true) -> TaskView {
    var view = TaskView(number: TaskNumber(task), name: "t", job: JobID("j"), state: .succeeded)
    if details { view.details = TaskView.Details(command: [], environment: [], after: [], end: nil) }
    return view
  }

  private static let roster: [JournalEntry] = [
    .rackGranted(RackOwnership(rack: RackNumber(1), name: "r", incarnation: 1, generation: .none)),
    .nodePlaced(RegisteredNode(number: NodeNumber(1), name: "n"), RackNumber(1)),
  ]

  private func check(_ history: FileHistory, _ task: UInt64, _ reason: FailureReason = .none) throws {
    var filled = view(task)
    try history.fill(&filled)
    #expect(!filled.needsOutcome && filled.reason == reason && filled.attempt == AttemptID(task + 100))
    #expect(filled.attempts == 3 && filled.node == "n" && filled.rack == "r")
    #expect(filled.started == WallTime(microseconds: 5) && filled.ended == WallTime(microseconds: 9))
    #expect(
      filled.usage.writeBytes == 4 && filled.details?.end?.message == (reason == .none ? nil : "why \(task)")
    )
  }

  @Test func `output values of a task are kept, with and without earlier attempts`() throws {
    let outputs = try TaskOutputs([
      .init(name: "rows", value: "1=2\n3"), .init(name: "best-score", value: ""),
    ])
    var ends = [end(1), end(2)]
    ends[0].detail = TaskEnd.Detail(outputs: outputs)
    let past = PastAttempt(attempt: AttemptID(7), node: NodeNumber(1), rack: RackNumber(1), reason: .signal)
    ends[1].detail = TaskEnd.Detail(message: "m", stdoutTail: [1], pastAttempts: [past], outputs: outputs)
    let history = try FileHistory(directory: directory)
    history.remember(Self.roster + [.ended(ends)])
    for (task, attempts) in [(1, 1), (2, 2)] as [(UInt64, Int)] {
      var filled = view(task)
      try history.fill(&filled)
      #expect(filled.details?.end?.outputs == outputs && filled.details?.attempts.count == attempts)
    }
  }

  @Test func `the members of a gang are kept`() throws {
    var last = end(1)
    let member = MemberResult(last)
    last.detail = TaskEnd.Detail(pastAttempts: [PastAttempt(last, on: RackNumber(1))])
    last.detail?.members = [member, member]
    let history = try FileHistory(directory: directory)
    history.remember(Self.roster + [.ended([last])])
    var filled = view(1)
    try history.fill(&filled)
    let expected = (0..<2).map {
      MemberView(member, attempt: last.attempt.advanced(by: $0), node: "n", rack: "r", isOver: true)
    }
    #expect(filled.details?.members == expected && filled.details?.attempts.count == 2)
  }

  @Test func `the driver and the digest of each attempt are kept`() throws {
    let images = [ImageUse(driver: "jail"), nil, ImageUse(driver: "docker", digest: "sha256:1")]
    let outputs = try TaskOutputs([.init(name: "rows", value: "1")])
    var past = [UInt64(7), 8].map {
      PastAttempt(attempt: AttemptID($0), node: NodeNumber(1), rack: RackNumber(1), reason: .signal)
    }
    past[0].image = images[0]
    var last = end(1)
    last.detail = TaskEnd.Detail(pastAttempts: past, outputs: outputs)
    last.detail?.image = images[2]
    let history = try FileHistory(directory: directory)
    history.remember(Self.roster + [.ended([last])])
    var filled = view(1)
    try history.fill(&filled)
    #expect(filled.details?.attempts.map(\.image) == images)
    #expect(filled.details?.end == TaskEnd.Detail(outputs: outputs))
  }

  @Test func `each attempt has the reason for its placement, and is left out unless details are requested`()
    throws
  {
    let why = PlacementReason(.ahead, choices: 70_000, lead: 12)
    var last = end(1)
    last.placement = PlacementReason(.bestFit, choices: 3, lead: 65_535)
    let past = [
      PastAttempt(
        attempt: AttemptID(11),
        node: NodeNumber(1),
        rack: RackNumber(1),
        placement: why,
        started: WallTime(microseconds: 1),
        ended: WallTime(microseconds: 2),
        reason: .signal,
        status: -9
      ),
      PastAttempt(attempt: AttemptID(12), node: NodeNumber(9), rack: RackNumber(1), reason: .nodeLost),
    ]
    last.detail = TaskEnd.Detail(pastAttempts: past)
    do {
      let history = try FileHistory(directory: directory)
      history.remember(Self.roster + [.ended([last])])
      try history.sync()
    }
    let history = try FileHistory(directory: directory)
    // The replay writes the result again, but it must appear once.
    history.remember(Self.roster + [.ended([last])], isReplay: true)
    var filled = view(1)
    try history.fill(&filled)
    let attempts = try #require(filled.details?.attempts)
    #expect(attempts.map(\.reason) == [.signal, .nodeLost, .none] && attempts.allSatisfy(\.isOver))
    #expect(attempts.map(\.placement) == [why, .unknown, last.placement])
    #expect(attempts.map(\.node) == ["n", "", "n"] && attempts.map(\.rack) == ["r", "r", "r"])
    #expect(attempts[0].status == -9 && attempts[0].ended == WallTime(microseconds: 2))
    #expect(filled.details?.end == nil)
    var bare = view(1, details: false)
    try history.fill(&bare)
    #expect(bare.details == nil && bare.attempts == 3)
  }

  @Test func `results are found again, even by the next master`() throws {
    let ends = [end(1), end(2, .exitCode), end(3), end(900_000, .signal), end(7)]
    do {
      let history = try FileHistory(directory: directory)
      history.remember(Self.roster + [.ended(ends)])
      for end in ends { try check(history, end.task.rawValue, end.reason) }
      try history.sync()
    }
    let next = try FileHistory(directory: directory)
    next.remember(Self.roster)
    for end in ends { try check(next, end.task.rawValue, end.reason) }
  }

  @Test func `a later result replaces an earlier one, as after a new series`() throws {
    let history = try FileHistory(directory: directory)
    history.remember(Self.roster + [.ended([end(1, .exitCode)]), .ended([end(1)])])
    try check(history, 1)
  }

  private func detailBytes() throws -> UInt64 {
    try FileHandle(forReadingAtPath: firstSegment + ".details")?.seekToEnd() ?? 0
  }

  @Test func `a replay takes no more space, even after several rounds`() throws {
    var second = end(2, .signal)
    second.attempt = AttemptID(900)
    let entries: [JournalEntry] =
      Self.roster + [.ended([end(1, .exitCode), end(2, .exitCode), end(3)]), .ended([second])]
    do {
      let history = try FileHistory(directory: directory)
      history.remember(entries)
      try history.sync()
    }
    let bytes = try detailBytes()
    for _ in 0..<3 {
      let history = try FileHistory(directory: directory)
      history.remember(entries, isReplay: true)
      try history.sync()
      try check(history, 1, .exitCode)
      try check(history, 3)
      var filled = view(2)
      try history.fill(&filled)
      #expect(filled.attempt == AttemptID(900) && filled.details?.end?.message == "why 2")
    }
    #expect(try detailBytes() == bytes)
  }

  @Test func `results lost in a crash are written again by the replay`() throws {
    let entries: [JournalEntry] = Self.roster + [.ended([end(1, .exitCode), end(2, .exitCode)])]
    do { try FileHistory(directory: directory).remember(entries) }
    let details = try #require(FileHandle(forUpdatingAtPath: firstSegment + ".details"))
    try details.truncate(atOffset: try detailBytes() - 4)
    let ends = try #require(FileHandle(forUpdatingAtPath: firstSegment + ".ends"))
    try ends.write(contentsOf: [UInt8](repeating: 0, count: 96))
    let history = try FileHistory(directory: directory)
    history.remember(entries, isReplay: true)
    for task in [1, 2] as [UInt64] { try check(history, task, .exitCode) }
  }

  @Test func `missing and damaged results are left out`() throws {
    let history = try FileHistory(directory: directory)
    history.remember(Self.roster + [.ended([end(1), end(2), end(3, .exitCode)])])
    let file = try #require(FileHandle(forUpdatingAtPath: firstSegment + ".ends"))
    try file.seek(toOffset: 50)
    try file.write(contentsOf: [0xff])
    for (task, isKnown) in [(1, false), (2, true), (3, true), (4, false), (1_000_000, false)]
      as [(UInt64, Bool)]
    {
      var filled = view(task)
      try history.fill(&filled)
      #expect(filled.needsOutcome != isKnown)
    }
    try Data([0]).write(to: URL(fileURLWithPath: firstSegment + ".details"))
    var filled = view(3)
    try history.fill(&filled)
    #expect(filled.reason == .exitCode && filled.details?.end == nil)
  }

  private func batches(of tasks: Range<UInt64>, in history: FileHistory) throws -> [Range<UInt64>: [TaskEnd]]
  {
    var batches: [Range<UInt64>: [TaskEnd]] = [:]
    try history.readBatches(of: tasks) { batches[$0] = $1 }
    return batches
  }

  @Test func `large results are read in small batches, and views lack their files`() throws {
    let history = try FileHistory(directory: directory)
    var detail = TaskEnd.Detail(message: "done")
    let folder = String(repeating: "a", count: 3_000)
    detail.outputs.set(
      files: (1...200).map { WrittenFile(path: "\(folder)/\($0)", origin: .none, digest: 1) }
    )
    var ends = [end(2), end(3), end(5)]
    for i in ends.indices { ends[i].detail = detail }
    history.remember(Self.roster + [.ended(ends)])
    #expect(try batches(of: 1..<9, in: history) == [1..<5: [ends[0], ends[1]], 5..<9: [ends[2]]])
    var filled = view(3)
    try history.fill(&filled)
    #expect(filled.details?.end == TaskEnd.Detail(message: "done"))
  }

  private func storedTasks(_ history: FileHistory) throws -> [UInt64] {
    var tasks: [UInt64] = []
    try history.readAll { tasks += $0.map(\.task.rawValue) }
    return tasks.sorted()
  }

  @Test func `segments are removed unless a job needs them or they were just written`() throws {
    let history = try FileHistory(directory: directory)
    let tasks: [UInt64] = [65_536, 65_537, 140_000, 1 << 34]
    history.remember(Self.roster + [.ended(tasks.map { end($0, .exitCode) })])
    #expect(
      try batches(of: 65_530..<65_540, in: history) == [
        65_530..<65_540: [end(65_536, .exitCode), end(65_537, .exitCode)]
      ]
    )
    try history.removeSegments(keeping: [], before: TaskNumber(1 << 34))
    #expect(try storedTasks(history) == tasks)
    try history.removeSegments(keeping: [1..<65_537], before: TaskNumber(1 << 34))
    #expect(try storedTasks(history) == [65_536, 1 << 34])
    #expect(try FileManager.default.contentsOfDirectory(atPath: directory + "/history").count == 4)
    try history.sync()
    history.remember([.ended([end(65_537, .signal)])])
    try check(history, 65_537, .signal)
  }

  @Test func `results that no segment has come from the archive`() throws {
    let history = try FileHistory(directory: directory)
    let archived = [end(1, .signal), end(2, .signal), end(4), end(70_000, .exitCode)]
    history.setFallback { _, _ in archived }
    history.remember(Self.roster + [.ended([end(2)])])
    #expect(try batches(of: 1..<6, in: history) == [1..<6: [archived[0], end(2), archived[2]]])
    try check(history, 70_000, .exitCode)
  }

  @Test func `a page of tasks is filled in any order, across gaps and unknown tasks`() throws {
    let history = try FileHistory(directory: directory)
    let known = Array(1...2_500) + [2_510, 2_600, 9_000] as [UInt64]
    history.remember(Self.roster + [.ended(known.map { end($0, $0 % 7 == 0 ? .exitCode : .none) })])
    let asked = Array(1...2_520) + [2_599, 2_600, 2_601, 9_000, 9_001, 3, 70, 69, 70] as [UInt64]
    var views = asked.map { view($0, details: $0 % 2 == 0) }
    views[4].state = .running
    try history.fill(&views)
    for (i, task) in asked.enumerated() where i != 4 {
      let isKnown = known.contains(task)
      #expect(views[i].needsOutcome != isKnown)
      #expect(views[i].attempt == (isKnown ? AttemptID(task + 100) : .none))
      #expect(views[i].reason == (isKnown && task % 7 == 0 ? .exitCode : .none))
      #expect(views[i].details?.end?.message == (isKnown && task % 14 == 0 ? "why \(task)" : nil))
    }
    #expect(views[4].attempt == .none)
  }
}

extension FileHistory {
  fileprivate func fill(_ view: inout TaskView) throws {
    var views = [view]
    try fill(&views)
    view = views[0]
  }
}
