import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: input data") struct AgentDataTests {
  var story = AgentStory.welcomed(settings: .ofData)
  let a = DataItem.file("a")
  let b = DataItem.file("b", 50)

  private mutating func launch(_ attempt: AttemptID, reading inputs: String..., at time: Int64) {
    let template = TaskTemplate(command: ["run"], resources: .cores(1), inputs: inputs)
    let number = TemplateNumber(UInt32(truncatingIfNeeded: attempt.rawValue))
    story.at(
      time,
      .rackOrdered(1, .launch(.of([attempt], as: number, carrying: [template.numbered(number)])))
    )
  }

  private mutating func locate(
    _ item: DataItem,
    _ addresses: String...,
    isRemote: Bool = false,
    at time: Int64
  ) {
    var commands = NodeCommands()
    commands.data.located = [DataLocation(item, at: addresses, isRemote: isRemote)]
    story.at(time, .rackOrdered(1, commands))
  }

  /// The number of stored files in each report of the last turn.
  private var sent: [Int] {
    story.effects.compactMap { if case .report(_, let report) = $0 { report.data.stored.count } else { nil } }
  }

  private var fetched: [String] {
    story.effects.compactMap {
      if case .fetch(let item, let address, _) = $0 { "\(item.name.path) \(address)" } else { nil }
    }
  }

  @Test mutating func `a launch reads the file of a task only when the master has bound its name`() {
    let written = DataItem.file("a", by: 7)
    story.at(1, .stored([HeldData(written, isCopy: false)]))
    launch(1, reading: "a", at: 2)
    #expect(story.spawned == [] && story.reported.data.missingInputs == [a.name])
    var commands = NodeCommands()
    commands.data.bound = [written.name]
    story.at(3, .rackOrdered(1, commands))
    #expect(story.spawned == [1])
  }

  @Test mutating func `a launch with local inputs starts at once`() {
    story.at(1, .stored([HeldData(a, isCopy: false)]))
    #expect(story.reported.data.stored == [a])
    launch(1, reading: "a", at: 2)
    #expect(story.spawned == [1])
    #expect(story.reported.data.missingInputs == [])
  }

  @Test
  mutating func `an input that no node offers is searched in the object storage and fetched from there`() {
    var settings = AgentSettings.ofData
    settings.searchesStorage = true
    story = .welcomed(settings: settings)
    launch(1, reading: "a", at: 0)
    let searches = [50, 150, 350].map { (time: Int64) in
      story.at(time, .served(0))
      return story.effects.contains(.searchStorage([a.name]))
    }
    #expect(searches == [false, false, true])
    story.at(400, .foundInStorage([a]))
    #expect(fetched == ["a \(DataLocation.storage)"])
    story.at(401, .fetched(a))
    #expect(story.localities == [LocalityCounts(remote: 1, remoteBytes: 100)])
  }

  @Test mutating func `a fetch that ends late doesn't turn an original into a copy`() {
    var cache = DataCache([HeldData(a, isCopy: false)], cacheBytes: 0)
    cache.add(HeldData(a, isCopy: true))
    #expect(cache.makeRoom(for: 1) == [])
  }

  @Test mutating func `a launch fetches its missing inputs and starts when all are local`() {
    story.at(1, .stored([HeldData(a, isCopy: false)]))
    launch(1, reading: "a", "b", "c", at: 2)
    #expect(story.spawned == [])
    #expect(story.reported.data.missingInputs == [b.name, DataItem.file("c").name])
    locate(b, "n-8:1", "n-9:1", at: 3)
    #expect(fetched == ["b n-8:1"])
    locate(.file("c"), "n-9:1", at: 4)
    #expect(fetched == ["c n-9:1"])
    story.at(5, .fetched(b))
    #expect(story.spawned == [] && story.reported.data.stored == [b])
    story.at(6, .fetched(.file("c")))
    #expect(story.spawned == [1])
    #expect(
      story.effects.contains {
        if case .spawn(let spawns) = $0 { spawns[0].inputs.map(\.path) == ["a", "b", "c"] } else { false }
      }
    )
  }

  @Test mutating func `a launch starts when its inputs are written on its own node`() {
    launch(1, reading: "a", "b", at: 1)
    #expect(story.spawned == [])
    story.at(2, .stored([HeldData(a, isCopy: false), HeldData(b, isCopy: false)]))
    #expect(story.spawned == [1])
  }

  @Test mutating func `a file is fetched once for all launches that wait for it`() {
    launch(1, reading: "b", at: 1)
    launch(2, reading: "b", at: 2)
    locate(b, "n-8:1", at: 3)
    #expect(fetched == ["b n-8:1"])
    locate(b, "n-8:1", at: 4)
    #expect(fetched == [])
    story.at(5, .fetched(b))
    #expect(story.spawned == [1, 2])
  }

  @Test mutating func `all launches that wait for a remote file are remote, and its bytes count once`() {
    launch(1, reading: "b", at: 1)
    launch(2, reading: "b", at: 2)
    locate(b, "far:1", isRemote: true, at: 3)
    story.at(4, .fetched(b))
    #expect(story.localities == [LocalityCounts(remote: 1, remoteBytes: 50), LocalityCounts(remote: 1)])
    story.at(5, .ended(AttemptID(1).end(on: 7)), .ended(AttemptID(2).end(on: 7)))
    launch(3, reading: "b", at: 6)
    #expect(story.localities == [LocalityCounts(nodeLocal: 1)])
    launch(4, at: 7)
    #expect(story.localities == [nil])
  }

  @Test(arguments: [99, 100] as [Int64])
  mutating func `a start has the source of most bytes, and the more distant one in a tie`(size: Int64) {
    story.at(1, .stored([HeldData(a, isCopy: false)]))
    launch(1, reading: "a", "b", "c", at: 2)
    locate(b, "far:1", isRemote: true, at: 3)
    locate(.file("c", size), "n-8:1", at: 4)
    story.at(5, .fetched(b), .fetched(.file("c", size)))
    var expected = size < a.size ? LocalityCounts(nodeLocal: 1) : LocalityCounts(rackLocal: 1)
    expected.remoteBytes = b.size
    #expect(story.localities == [expected])
  }

  @Test mutating func `a fetch for a recalled launch counts for the next start with the file`() {
    launch(1, reading: "b", at: 1)
    locate(b, "far:1", isRemote: true, at: 2)
    var commands = NodeCommands()
    commands.recalled = [1]
    story.at(3, .rackOrdered(1, commands), .fetched(b))
    launch(2, reading: "b", at: 4)
    #expect(story.localities == [LocalityCounts(remote: 1, remoteBytes: 50)])
  }

  @Test mutating func `if a fetch fails, the next address is tried, and then the rack is asked again`() {
    launch(1, reading: "b", at: 1)
    locate(b, "n-8:1", "n-9:1", at: 2)
    story.at(3, .fetchFailed(b, from: "n-8:1", "its checksum is another"))
    #expect(fetched == ["b n-9:1"])
    story.at(4, .fetchFailed(b, from: "n-9:1", "it ended after 10 of 50 bytes"))
    #expect(fetched == [] && story.reported.data.missingInputs == [])
    story.at(1_004)
    #expect(story.reported.data.missingInputs == [b.name])
  }

  @Test mutating func `an input that no node has for 30 s ends the attempt with its name`() {
    launch(1, reading: "b", at: 1)
    story.at(999)
    #expect(story.reported.ends == [])
    story.at(30_001)
    let end = story.reported.ends.first
    #expect(end?.attempt == 1 && end?.reason == .dataMissing)
    #expect(end?.detail?.message.contains("job:b") == true)
    #expect(["--after", "--upload"].allSatisfy { end?.detail?.message.contains($0) == true })
    // Its resources are free again.
    launch(2, at: 30_002)
    #expect(story.spawned == [2])
  }

  @Test mutating func `missing uploaded files end the attempt with the advice to submit it again`() throws {
    let checksum = try #require(DataChecksum(bytes: (0..<32).map { UInt8($0) }))
    launch(1, reading: DataName(upload: checksum).description, at: 1)
    story.at(30_001)
    let end = story.reported.ends.first
    #expect(end?.reason == .dataMissing)
    #expect(end?.detail?.message.contains("Submit the job again") == true)
  }

  @Test mutating func `an input that can't be read anywhere ends the attempt with the last error`() {
    launch(1, reading: "b", at: 0)
    for time in 1...8 as ClosedRange<Int64> {
      locate(b, "n-8:1", at: time * 3_000)
      story.at(time * 3_000 + 1, .fetchFailed(b, from: "n-8:1", "half a file"))
    }
    let end = story.reported.ends.first
    #expect(end?.reason == .dataUnavailable)
    #expect(end?.detail?.message.contains("n-8:1: half a file") == true)
  }

  @Test mutating func `fetches from a busy node are repeated and never end the attempt`() {
    launch(1, reading: "b", at: 0)
    for time in 1...20 as ClosedRange<Int64> {
      locate(b, "n-8:1", at: time * 3_000)
      story.at(
        time * 3_000 + 1,
        .fetchFailed(b, from: "n-8:1", "16 read from this node already.", isBusy: true)
      )
    }
    #expect(story.reported.ends == [])
  }

  @Test mutating func `an input that was changed on its own node is fetched from another`() {
    story.at(0, .stored([HeldData(b, isCopy: false)]))
    launch(1, reading: "b", at: 1)
    let spawn = story.effects.lazy.compactMap { effect -> AgentEffect.Spawn? in
      if case .spawn(let spawns) = effect { spawns.first } else { nil }
    }.first
    guard let spawn else {
      Issue.record("nothing was spawned")
      return
    }
    story.at(2, .dataLost([b.name]), .inputsLost(spawn))
    #expect(story.reported.data.missingInputs == [b.name] && story.spawned == [])
    locate(b, "n-8:1", at: 3)
    story.at(4, .fetched(b))
    #expect(story.spawned == [1])
    // A kill that arrived meanwhile ends the attempt instead.
    story.at(5, .rackOrdered(1, .kill(1)))
    story.at(6, .dataLost([b.name]), .inputsLost(spawn))
    #expect(story.reported.ends.map(\.reason) == [.cancelled])
  }

  @Test mutating func `a killed launch is returned, and its inputs aren't fetched`() {
    launch(1, reading: "b", at: 1)
    story.at(2, .rackOrdered(1, .kill(1)))
    #expect(story.reported.refused == [AttemptID(1).named])
    locate(b, "n-8:1", at: 3)
    #expect(fetched == [])
  }

  @Test mutating func `a registration omits waiting launches, and their fetches continue`() {
    launch(1, reading: "b", at: 1)
    locate(b, "n-8:1", at: 2)
    story.at(3, .rackConnected(2))
    let registration = story.effects.lazy.compactMap {
      if case .state(_, let said) = $0 { said } else { nil }
    }
    .first
    #expect(registration?.running == [])
    story.at(4, .rackWelcomed(2, 1), .fetched(b))
    #expect(story.spawned == [] && story.reported.data.stored == [b])
  }

  @Test mutating func `a session begins with a report of all stored files, in parts`() {
    let all = (0..<5_000).map { HeldData(.file("f\($0)"), isCopy: false) }
    story.at(1, .stored(all))
    #expect(sent == [4_096, 904])
    story.at(2)
    #expect(sent == [])
    story.at(3, .rackConnected(2))
    #expect(sent == [4_096, 904])
  }

  @Test mutating func `the least recently used copy is evicted, never an awaited or local file`() {
    story.at(1, .stored([HeldData(.file("own", 900), isCopy: false)]))
    for (i, name) in ["x", "y", "z"].enumerated() {
      let time = Int64(10 * i + 10)
      launch(AttemptID(UInt64(i) + 1), reading: name, at: time)
      locate(.file(name, 300), "n-8:1", at: time + 1)
      story.at(time + 2, .fetched(.file(name, 300)), .ended(AttemptID(UInt64(i) + 1).end(on: 7)))
    }
    // Attempt 10 reads x again and waits for w, so y is the least recently used copy.
    launch(10, reading: "x", "w", at: 50)
    locate(.file("w", 300), "n-8:1", at: 51)
    #expect(story.effects.contains(.dropData([DataItem.file("y").name])))
    #expect(story.reported.data.dropped == [DataItem.file("y").name])
  }

  @Test mutating func `a superseded file is dropped, and not used as an input`() {
    story.at(1, .stored([HeldData(a, isCopy: false)]))
    var commands = NodeCommands()
    commands.data.superseded = [a.name]
    story.at(2, .rackOrdered(1, commands))
    #expect(story.effects.contains(.dropData([a.name])))
    launch(1, reading: "a", at: 3)
    #expect(story.spawned == [])
  }

  @Test mutating func `a superseded file that a waiting launch needs is dropped after its start`() {
    story.at(1, .stored([HeldData(a, isCopy: false)]))
    launch(1, reading: "a", "b", at: 2)
    var commands = NodeCommands()
    commands.data.superseded = [a.name]
    story.at(3, .rackOrdered(1, commands))
    #expect(!story.effects.contains(.dropData([a.name])))
    launch(2, reading: "a", at: 4)
    #expect(story.spawned == [])
    story.at(5, .stored([HeldData(b, isCopy: false)]))
    #expect(story.spawned == [1] && story.effects.contains(.dropData([a.name])))
  }

  @Test mutating func `placeholders in the name of an input are filled in for each task`() {
    var template = TaskTemplate(command: ["run"], resources: .cores(1))
    template.inputs = ["%{task}.in"]
    story.at(1, .rackOrdered(1, .launch(.of([5], as: 1, carrying: [template.numbered(1)]))))
    #expect(story.reported.data.missingInputs.map(\.path) == ["task-5.in"])
  }
}

extension AgentSettings {
  fileprivate static let ofData = AgentSettings(
    startsWait: .zero,
    startsInterval: .zero,
    batchInterval: .milliseconds(10),
    launchesWait: .milliseconds(100),
    cacheBytes: 1_000,
    fetchesMax: 2,
    dataWait: .seconds(30)
  )
}
