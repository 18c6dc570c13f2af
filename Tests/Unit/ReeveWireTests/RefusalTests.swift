import FoundationEssentials
import ReeveModel
import ReeveTestSupport
import ReeveWire
import Testing

@Suite("Wire: errors of the decoder")
struct RefusalTests {
  @Test func `columns of different lengths are refused`() {
    var wire = Reeve_V1_EndColumns(ends)
    wire.nodes.removeLast()
    #expect(refusal { try [TaskEnd](wire: wire) } == "nodes: found 2 entries, but the first column has 3")
    wire = Reeve_V1_EndColumns(ends)
    wire.readBytes = [1]
    #expect(
      refusal { try [TaskEnd](wire: wire) } == "read_bytes: found 1 entries, but the first column has 3"
    )
  }

  @Test func `launches without a name or arguments are refused`() {
    var wire = launchColumns
    wire.names = Reeve_V1_PackedStrings(PackedStrings(["a"]))
    #expect(refusal { try LaunchBatch(wire: wire) } == "names: found 1 entries, but the first column has 2")
    wire = launchColumns
    wire.clearArguments()
    #expect(
      refusal { try LaunchBatch(wire: wire) } == "arguments: found 0 entries, but the first column has 2"
    )
  }

  @Test func `packed lists whose ends decrease or are out of range are refused`() {
    var wire = launchColumns
    wire.names.ends = [2, 1]
    #expect(refusal { try LaunchBatch(wire: wire) } == "names.ends[1]: decreases from 2 to 1")
    wire.names.ends = [1, 3]
    #expect(refusal { try LaunchBatch(wire: wire) } == "names.ends: the last value is 3, but the count is 2")
    wire = launchColumns
    wire.arguments.ends = [1, 9]
    #expect(
      refusal { try LaunchBatch(wire: wire) } == "arguments.ends: the last value is 9, but the count is 2"
    )
  }

  @Test func `indices out of range are refused`() {
    var random = RandomValues(seed: 1, isFull: true)
    let spec = random.jobSpec()
    var wire = Reeve_V1_JobSpec(spec)
    wire.tasks.templates[2] = 99
    #expect(
      refusal { try JobSpec(wire: wire) }
        == "tasks.templates: index 99 is out of range for \(spec.templates.count) entries"
    )
    wire = Reeve_V1_JobSpec(spec)
    wire.tasks.dependencies[0] = 5
    #expect(
      refusal { try JobSpec(wire: wire) } == "tasks.dependencies: index 5 is out of range for 5 entries"
    )
  }

  @Test func `details that belong to no end or to the same end are refused`() {
    var wire = Reeve_V1_EndColumns(ends)
    wire.details = [.init(), .init()]
    #expect(refusal { try [TaskEnd](wire: wire) } == "details[1].place: 0 is not between 1 and 2")
    wire.details[1].place = 3
    #expect(refusal { try [TaskEnd](wire: wire) } == "details[1].place: 3 is not between 1 and 2")
  }

  @Test func `unknown reasons, states and kinds are refused`() {
    var wire = Reeve_V1_EndColumns(ends)
    wire.reasons[1] = 257
    #expect(refusal { try [TaskEnd](wire: wire) } == "reasons[1]: unknown reason 257")
    var node = Reeve_V1_NodeState()
    node.state = "tired"
    #expect(refusal { try NodeStatus(wire: node) } == #"state: unknown node state "tired""#)
    #expect(
      refusal { try JournalEntry(wire: Reeve_V1_Fact()) } == "fact: missing, or unknown to this version"
    )
  }

  @Test func `absurd figures and long messages of a result are limited, not refused`() throws {
    var long = ends
    long[0].detail = TaskEnd.Detail(message: String(repeating: "ä", count: 9_000) + " Try again.")
    var wire = Reeve_V1_EndColumns(long)
    wire.memoryPeak = [0, -1, 0]
    wire.writeBytes = [0, .max, 0]
    let decoded = try [TaskEnd](wire: wire)
    #expect(decoded[1].usage.memoryPeak == 0 && decoded[1].usage.writeBytes == Limits.bytes)
    let message = decoded[0].detail?.message ?? ""
    #expect(message.utf8.count <= Limits.tail && message.hasSuffix("ä Try again."))
  }

  @Test func `negative sizes and numbers out of range are refused`() {
    var wire = Reeve_V1_EndColumns(ends)
    wire.endedMicros = [0, -1, 0]
    #expect(
      refusal { try [TaskEnd](wire: wire) } == "ended_micros[1]: -1 is not between 0 and 1152921504606846976"
    )
    wire = Reeve_V1_EndColumns(ends)
    wire.tasks[2] = .max
    #expect(
      refusal { try [TaskEnd](wire: wire) } == "tasks[2]: 18446744073709551615 is not between 0 and 2^62"
    )
    var job = Reeve_V1_JobSpec()
    job.templates = [.init(), .init()]
    job.templates[1].resources.disk = -5
    #expect(
      refusal { try JobSpec(wire: job) }
        == "templates[1].resources.disk: -5 is not between 0 and 1152921504606846976"
    )
  }

  @Test func `a node with more than a pebibyte of memory is refused`() {
    var wire = Reeve_V1_NodeStatement()
    wire.name = "n"
    wire.total.memory = 1 << 51
    #expect(throws: WireError.self) { try NodeRegistration(wire: wire) }
  }

  @Test func `attempts beyond the last number are refused`() {
    var wire = Reeve_V1_Fact()
    wire.assigned.firstAttempt = .max
    wire.assigned.tasks = [1]
    #expect(
      refusal { try JournalEntry(wire: wire) } == "assigned.first_attempt: too large for 1 attempts"
    )
  }

  private var ends: [TaskEnd] { (1...3).map { TaskEnd(attempt: AttemptID($0), task: TaskNumber($0)) } }

  private var launchColumns: Reeve_V1_LaunchColumns {
    var batch = LaunchBatch()
    for (i, name) in ["a", "b"].enumerated() {
      let number = UInt64(i + 1)
      batch.launches.append(
        .init(attempt: AttemptID(number), task: TaskNumber(number), template: TemplateNumber(0))
      )
      batch.names.append(name)
      batch.arguments.append(["x"])
    }
    return Reeve_V1_LaunchColumns(batch)
  }

  private func refusal<T>(_ decode: () throws -> T) -> String? {
    let error = #expect(throws: WireError.self) { _ = try decode() }
    return error?.message
  }

  @Test func `a malformed column of an offer is refused by name`() {
    let faults: [(String, (inout Reeve_V1_RackOffer) -> Void)] = [
      ("availabilities", { $0.availabilities = [] }),
      ("availabilities", { $0.availabilities[0] = 256 }),
      ("free_cpu_millis", { $0.freeCpuMillis = [] }),
      ("free_memory", { $0.freeMemory = [] }),
      ("free_memory", { $0.freeMemory[0] = .min }),
      ("free_disk", { $0.freeDisk = [] }),
      ("occupants", { $0.occupants = [] }),
      ("extras", { $0.extras[0].index = 99 }),
      ("extras[0].shared_gpu_millis", { $0.extras[0].sharedGpuMillis = [] }),
      ("profiles", { $0.profiles[0].index = 99 }),
      ("profiles[0].total", { $0.profiles[0].total.memory = -1 }),
      ("backlog_counts", { $0.backlogCounts = [] }),
      ("lowest_priorities", { $0.lowestPriorities = [] }),
      ("locality_wait_micros", { $0.localityWaitMicros = -1 }),
    ]
    var random = RandomValues(seed: 1, isFull: true)
    for (field, damage) in faults {
      var wire = Reeve_V1_RackOffer(random.rackOffer())
      damage(&wire)
      let text: String? = refusal { try RackOffer(wire: wire) }
      #expect(text?.hasPrefix(field) == true, "\(field)")
    }
  }

  @Test func `a malformed column of suggestions, queries or holders is refused by name`() {
    let faults: [(String, (inout Reeve_V1_RackOrders) -> Void)] = [
      ("suggestions.nodes", { $0.suggestions.nodes = [] }),
      ("suggestions.causes", { $0.suggestions.causes = [] }),
      ("suggestions.causes", { $0.suggestions.causes[0] = 256 }),
      ("data.queries.ends", { $0.data.queries.ends = [] }),
      ("data.queries.ends", { $0.data.queries.ends[0] = 99 }),
      ("data.queries.images", { $0.data.queries.ends[0] = 0 }),
      ("data.holders.nodes", { $0.data.holders.nodes = [] }),
      ("data.holders.bytes", { $0.data.holders.bytes = [] }),
      ("data.holders.bytes", { $0.data.holders.bytes[0] = -1 }),
    ]
    var random = RandomValues(seed: 1, isFull: true)
    for (field, damage) in faults {
      var wire = Reeve_V1_RackOrders(random.rackOrders())
      damage(&wire)
      let text: String? = refusal { try RackCommands(wire: wire) }
      #expect(text?.hasPrefix(field) == true, "\(field)")
    }
  }
}
