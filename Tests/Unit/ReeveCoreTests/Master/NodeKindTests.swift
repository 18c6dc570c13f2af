import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: real and virtual nodes") struct NodeKindTests {
  var master = MasterStory()

  init() { master.connect() }

  private mutating func joins(_ name: String, isVirtual: Bool) -> Bool {
    master.turn(.nodeLocated(master.request(), node: name, rack: "r", isVirtual: isVirtual))
    return master.sent.contains { if case .located(_, .success) = $0 { true } else { false } }
  }

  @Test(arguments: [false, true])
  mutating func `the first node decides the kind, also after its removal and for a new leader`(
    isVirtual: Bool
  ) throws {
    let first = joins("a", isVirtual: isVirtual)
    let namesake = joins("a", isVirtual: !isVirtual)
    #expect(first && !namesake && master.newEntries.isEmpty)
    master.order(.removeNode("a"))
    master = MasterStory(after: master.entries)
    master.connect()
    let other = joins("b", isVirtual: !isVirtual)
    let same = joins("b", isVirtual: isVirtual)
    #expect(!other && same)
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
  }

  @Test mutating func `a pool without machines keeps virtual nodes out`() {
    master.order(.pools(.set([.named("a")])))
    let hasJoined = joins("v", isVirtual: true)
    #expect(!hasJoined)
  }

  @Test mutating func `a cluster of virtual nodes gets no pool`() {
    _ = joins("v", isVirtual: true)
    master.order(.pools(.set([.named("a")])))
    #expect(master.newEntries.isEmpty)
    #expect(master.sent.contains { if case .obeyed(_, .failure) = $0 { true } else { false } })
  }
}
