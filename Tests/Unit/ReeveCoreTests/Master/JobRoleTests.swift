import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: roles of jobs and users") struct JobRoleTests {
  var master = MasterStory()

  init() {
    master.connect()
    master.turn(.callerSeen(Caller(user: "ada", access: .user)))
    for name in ["lab", "art"] { master.order(.role(RoleChange(name: name, weight: 1))) }
  }

  private mutating func allow(_ roles: String...) {
    var change = UserChange(name: "ada")
    change.limits.roles = roles
    master.order(.user(change))
  }

  private mutating func submit(_ id: String, role: String = "", user: String = "ada", isOpen: Bool = false) {
    var spec = JobSpec.of(1, id: id)
    spec.user = user
    spec.role = role
    spec.isOpen = isOpen
    spec.key = "\(user) \(id)"
    master.submit(spec)
  }

  private mutating func add(_ task: String, to id: String, role: String = "") {
    var spec = JobSpec.of(1, id: id)
    spec.user = "ada"
    spec.role = role
    spec.name = ""
    spec.addition = task
    spec.taskNames = PackedStrings([task])
    master.submit(spec)
  }

  /// The journaled role of each job and addition.
  private var roles: [String] { master.replayed.jobs.jobs.map(\.spec.role) }

  private var refusal: Refusal.Code? {
    for case .submitted(_, .failure(let refusal)) in master.sent { return refusal.code }
    for case .obeyed(_, .failure(let refusal)) in master.sent { return refusal.code }
    return nil
  }

  @Test mutating func `a job without a role gets the first one of its user`() {
    submit("a")
    allow("lab", "art")
    submit("b")
    submit("c", role: "art")
    allow("*", "lab")
    submit("d")
    #expect(roles == ["batch", "lab", "art", "batch"])
  }

  @Test mutating func `a framework keeps its role while its user may use that`() {
    func subscribe() -> String {
      let session = SessionNumber(100 + UInt64(master.entries.count))
      master.turn(.frameworkSubscribed(session, FrameworkInfo(id: "f", user: "ada")))
      return master.core.state.frameworks[FrameworkNumber(1)].info.role
    }
    var chosen = [subscribe()]
    allow("lab", "batch")
    chosen.append(subscribe())
    allow("lab")
    chosen.append(subscribe())
    #expect(chosen == ["batch", "batch", "lab"])
  }

  @Test mutating func `a framework gets no offers while its role is withdrawn`() {
    allow("lab")
    master.turn(.frameworkSubscribed(100, FrameworkInfo(id: "f", role: "lab", user: "ada")))
    master.demand(1, of: .cores(1), on: 100)
    master.offer(.cores(1))
    let offers = master.offered(on: 100).map(\.id)
    allow("art")
    #expect(offers.count == 1 && master.sent.contains(.rescinded(100, offers, .beyondLimit)))
    #expect(master.offered(on: 100).isEmpty)
    master.time += 10_000
    master.offer(.cores(1))
    #expect(master.offered(on: 100).isEmpty)
    allow("lab")
    #expect(master.offered(on: 100).count == 1)
  }

  @Test mutating func `unknown and forbidden roles are rejected`() {
    submit("a", role: "lab")
    #expect(refusal == .denied)
    allow("lab")
    submit("a", role: "batch")
    #expect(refusal == .denied)
    allow("*")
    submit("a", role: "invented")
    #expect(refusal == .denied)
    submit("a", role: "invented", user: "root")
    #expect(refusal == .invalid)
    allow("invented")
    #expect(refusal == .invalid && roles.isEmpty)
  }

  @Test mutating func `additions and repeated submissions keep the role of their job`() {
    allow("lab", "art")
    submit("a", isOpen: true)
    allow("art", "lab")
    submit("a", isOpen: true)
    #expect(refusal == nil)
    submit("a", role: "art", isOpen: true)
    #expect(refusal == .conflict)
    add("x", to: "a")
    add("y", to: "a", role: "art")
    #expect(refusal == .conflict && roles == ["lab", "lab"])
  }

  @Test mutating func `a former member can't add or retry tasks in a role`() {
    allow("lab")
    submit("a", isOpen: true)
    submit("b")
    allow("art")
    add("x", to: "a")
    #expect(refusal == .denied)
    master.order(.cancel, "b")
    master.order(.retry(alsoCancelled: true), "b")
    #expect(refusal == .denied)
  }

  @Test mutating func `a role stays while a user or an unfinished job has it`() {
    allow("lab")
    master.order(.forgetRole("lab"))
    #expect(refusal == .conflict)
    submit("a")
    allow("batch")
    master.order(.forgetRole("lab"))
    #expect(refusal == .conflict)
    master.order(.cancel, "a")
    master.order(.forgetRole("lab"))
    #expect(master.newEntries == [.roleForgotten("lab")])
  }
}
