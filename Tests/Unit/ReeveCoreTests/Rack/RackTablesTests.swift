import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Template table") struct TemplateTableTests {
  var table = TemplateTable()

  @Test mutating func `a template outlives its session while a launch needs it`() {
    let own = table.admit(oneCore)
    table.retain(own)
    table.beginSession()
    #expect(table.localNumber(1) == nil)
    #expect(table[own].template == oneCore.template)
    table.release(own)
    #expect(table.count == 0)
  }

  @Test mutating func `the master can reuse a number, and earlier launches keep their template`() {
    let old = table.admit(oneCore)
    table.retain(old)
    let new = table.admit(fourCores.template.numbered(1))
    #expect(old != new)
    #expect(table.localNumber(1) == new)
    #expect(table.shape(of: old) == RackShape(.cores(1)))
    table.release(old)
    #expect(table.count == 1)
  }

  @Test mutating func `a free number is used again, and each node gets the new template`() {
    let old = table.admit(oneCore)
    var outbox = NodeCommandQueue()
    var loads = LaunchPayloads()
    outbox.reset(0)
    let load = loads.keep(.of([1, 2], as: old), needed: 2)
    outbox.launch(.init(batchIndex: load, line: 0, template: old), from: &loads, sharing: table, on: 0)
    table.beginSession()
    let new = table.admit(fourCores)
    outbox.redefine(new)
    #expect(new == old)
    let first = outbox.takeCommands(0, at: Now.ms(0).boot, acknowledgeWithin: .zero)
    #expect(first?.launches.newTemplates == [oneCore.template.numbered(old)])
    outbox.launch(.init(batchIndex: load, line: 1, template: new), from: &loads, sharing: table, on: 0)
    let second = outbox.takeCommands(0, at: Now.ms(0).boot, acknowledgeWithin: .zero)
    let third = outbox.takeCommands(0, at: Now.ms(0).boot, acknowledgeWithin: .zero)
    #expect(second?.launches.newTemplates == [fourCores.template.numbered(new)])
    #expect(third == nil)
  }
}

@Suite("Launch payloads") struct LaunchPayloadsTests {
  @Test func `a batch is kept until its last launch is released, and its index is reused`() {
    var loads = LaunchPayloads()
    let first = loads.keep(.of([1, 2, 3], as: 1), needed: 2)
    loads.release(first)
    var copy = LaunchBatch()
    loads.copy(2, of: first, into: &copy)
    #expect(copy == .of([3], as: 1))
    loads.release(first)
    #expect(loads.needs == [0])
    let second = loads.keep(.of([4], as: 1), needed: 1)
    #expect(second == first)
  }
}

@Suite("Suspension detector") struct SuspensionDetectorTests {
  @Test func `only a delay beyond the tolerance is a gap`() {
    var clock = SuspensionDetector()
    #expect(clock.gap(at: Now.ms(90_000).boot, tolerance: .seconds(2)) == .zero)
    clock.expectTurn(Now.ms(1_000).boot)
    #expect(clock.gap(at: Now.ms(500).boot, tolerance: .seconds(2)) == .zero)
    #expect(clock.gap(at: Now.ms(3_000).boot, tolerance: .seconds(2)) == .zero)
    #expect(clock.gap(at: Now.ms(3_001).boot, tolerance: .seconds(2)) == .milliseconds(2_001))
    clock.expectTurn(nil)
    #expect(clock.gap(at: Now.ms(90_000).boot, tolerance: .seconds(2)) == .zero)
  }
}
