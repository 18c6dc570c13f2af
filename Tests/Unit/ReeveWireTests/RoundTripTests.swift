import ReeveModel
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf
import Testing

@Suite("Wire: round trips")
struct RoundTripTests {
  /// Fields that clients get in another form: a failed dependency as a message, the image with each attempt,
  /// fetches as the phase of each task, the locality as counts of the job, and writes as marks of tasks.
  /// Racks never get the shapes of gangs.
  private static let unsentInViews = [
    ".failedDependency", ".details.end.image", ".details.end.locality",
    ".status.writes", ".shapes[].shape.sameRack",
  ]

  @Test(.slow, arguments: Form.all)
  func `every field of a full value survives`(_ form: Form) throws {
    for seed in 1...20 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed, isFull: true)
      let unset = try form.roundTrip(&random).filter { !Self.unsentInViews.contains(where: $0.hasSuffix) }
      #expect(unset.isEmpty, "the sample leaves fields at their defaults")
    }
  }

  @Test(.slow, arguments: Form.all)
  func `any value survives, even with empty and extreme fields`(_ form: Form) throws {
    for seed in 1...300 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed)
      _ = try form.roundTrip(&random)
    }
  }

  @Test func `the metadata of an attempt survives, except the fields that aren't stored`() {
    for seed in 1...300 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed, isFull: seed <= 20)
      let metadata = random.attemptMetadata()
      #expect(AttemptMetadata(bytes: metadata.bytes) == metadata)
      guard random.isFull else { continue }
      let unset = unsetFields(of: metadata).compactMap { $0.split(separator: ".").last }
      #expect(unset == ["directory", "pid", "processors"])
    }
    #expect(AttemptMetadata(bytes: []) == nil && AttemptMetadata(bytes: [7, 1, 2]) == nil)
  }

  @Test(.slow) func `a journal group keeps its time and the order of its entries`() throws {
    for seed in 1...50 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed)
      let entries = random.list(0...30) { $0.fact($0.one(of: Array(RandomValues.factKinds))) }
      let time = random.wall()
      let group = try decodeGroup(encodeGroup(entries, at: time))
      #expect(group.entries == entries)
      #expect(group.at == time)
    }
  }

  @Test(.slow) func `a job is at most as large as estimated, and not much smaller`() throws {
    func length(_ spec: JobSpec) throws -> Int {
      let job = SubmittedJob(
        number: JobNumber(.max),
        firstTask: TaskNumber(1 << 39),
        firstTemplate: TemplateNumber(.max - 100),
        submitted: WallTime(microseconds: 1 << 60),
        spec: spec
      )
      return try encodeGroup([.jobSubmitted(job)], at: WallTime(microseconds: 1 << 60)).count
    }
    for seed in 1...300 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed)
      let spec = random.jobSpec(tasks: 0...300)
      #expect(try length(spec) <= spec.wireBytesMax)
    }
    var large = JobSpec(id: JobID("large"))
    large.templates = [TaskTemplate(command: ["true"])]
    for i in 0..<20_000 {
      large.append(name: "task-\(i)", template: 0, arguments: ["\(i)"], after: i > 0 ? [UInt32(i) - 1] : [])
    }
    let bytes = try length(large)
    #expect(bytes <= large.wireBytesMax && large.wireBytesMax < bytes * 5 / 4)
  }

  @Test func `variables that all templates inherit are sent once`() throws {
    let value = String(repeating: "x", count: 10_000)
    var spec = JobSpec(id: JobID("j"))
    spec.templates = (0..<100).map { TaskTemplate(command: ["\($0)"]) }
    for i in spec.templates.indices {
      spec.templates[i].inheritedEnvironment = [.init(name: "PATH", value: value)]
    }
    let wire = Reeve_V1_JobSpec(spec)
    let bytes: [UInt8] = try wire.serializedBytes()
    #expect(bytes.count <= spec.wireBytesMax && spec.wireBytesMax < 50_000)
    #expect(try JobSpec(wire: wire) == spec)
  }

  @Test func `columns without any value are omitted`() throws {
    let ends = (1...100).map { TaskEnd(attempt: AttemptID($0), task: TaskNumber($0)) }
    let wire = Reeve_V1_EndColumns(ends)
    #expect(wire.cpuMicros.isEmpty && wire.memoryPeak.isEmpty)
    #expect(wire.readBytes.isEmpty && wire.writeBytes.isEmpty && wire.details.isEmpty)
    #expect(try [TaskEnd](wire: wire) == ends)
  }

  @Test func `the count of a backlog is limited to 32 bits`() {
    let offer = RackOffer(backlog: [.init(shape: 1, count: .max)])
    #expect(Reeve_V1_RackOffer(offer).backlogCounts == [UInt32.max])
  }

  @Test func `an empty list of reserved nodes differs from an unchanged one`() throws {
    var orders = RackCommands()
    #expect(try RackCommands(wire: Reeve_V1_RackOrders(orders)).closedNodes == nil)
    orders.closedNodes = []
    let bytes: [UInt8] = try Reeve_V1_RackOrders(orders).serializedBytes()
    #expect(try RackCommands(wire: Reeve_V1_RackOrders(serializedBytes: bytes)).closedNodes == [])
  }
}
