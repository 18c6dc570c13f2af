import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: the user of a command") struct CommandActorTests {
  var master = MasterStory()

  /// Submits four tasks. The first one runs.
  init() {
    master.connect()
    _ = master.place("n1", rack: "r")
    master.submit(.of(4))
    master.offer(.cores(1))
    let start = master.start(1)
    master.report { $0.started = [start] }
  }

  private mutating func give(_ command: OperatorCommand, _ task: String? = nil, by user: String) {
    master.turn(.ordered(master.request(), command, [TaskSelector(job: "j", task: task)], by: user))
  }

  private mutating func cancellers() -> [String] {
    master.turn(.asked(master.request(), .tasks(.init(selector: TaskSelector(job: "j"), details: true))))
    for case .answered(_, .tasks(let views, _)) in master.sent {
      return views.map { $0.details?.cancelledBy ?? "?" }
    }
    return []
  }

  @Test mutating func `only a command that changes something names its user in the journal`() {
    give(.hold, "t3", by: "ada")
    #expect(master.newEntries.contains(.commanded(CommandRecord(user: "ada", command: "hold"))))
    give(.hold, "t3", by: "bob")
    #expect(master.newEntries == [])
  }

  @Test mutating func `each task keeps the first user that cancelled it, also in a snapshot`() throws {
    give(.cancel, "t2", by: "ada")
    give(.cancel, by: "bob")
    #expect(cancellers() == ["bob", "bob", "ada", "bob"])
    var restoration = Restoration()
    for part in master.core.state.parts(tasks: 2) { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `a retry clears the user`() {
    give(.cancel, "t3", by: "ada")
    #expect(cancellers() == ["", "", "", "ada"])
    give(.retry(alsoCancelled: true), "t3", by: "ada")
    #expect(cancellers() == ["", "", "", ""])
  }
}
