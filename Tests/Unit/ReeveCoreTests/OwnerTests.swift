import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: owners of jobs") struct OwnerTests {
  private var master = MasterStory()

  private func job(_ id: String, of user: String, input: String? = nil) -> JobSpec {
    var spec = JobSpec.of(1, id: id)
    spec.user = user
    spec.templates[0].inputs = input.map { [$0] } ?? []
    return spec
  }

  private var isDenied: Bool {
    master.sent.contains { effect in
      switch effect {
      case .submitted(_, .failure(let refusal)), .replied(_, .failure(let refusal)),
        .refuseFramework(_, let refusal):
        refusal.code == .denied
      default: false
      }
    }
  }

  @Test mutating func `another user can't repeat a job, add to it, or use its key`() {
    var open = job("", of: "ann")
    open.isOpen = true
    open.key = "key"
    master.submit(open)
    var addition = job("1", of: "ann")
    addition.name = ""
    addition.addition = "more"
    addition.taskNames = PackedStrings(["new"])
    for var spec in [open, addition] {
      master.submit(spec)
      #expect(!isDenied)
      spec.user = "bob"
      master.submit(spec)
      #expect(isDenied)
    }
  }

  @Test mutating func `an explanation names the owner of a dependency with an ambiguous ID`() {
    for user in ["ann", "bob"] { master.submit(job("night", of: user)) }
    var later = job("later", of: "bob")
    later.externalDependencies = [ExternalDependency(entry: 0, job: "ann@night", task: "")]
    master.submit(later)
    master.turn(.asked(master.request(), .explain(TaskSelector(job: JobID("later")))))
    var sentence = ""
    for case .answered(_, .explained(let explanation)) in master.sent { sentence = explanation.sentence }
    #expect(sentence.hasPrefix("Waiting for ann@night/"))
  }

  @Test mutating func `users have their own framework IDs`() {
    for (session, user) in ["ann", "bob", "ann"].enumerated() {
      master.turn(
        .frameworkSubscribed(SessionNumber(100 + UInt64(session)), FrameworkInfo(id: JobID("f"), user: user))
      )
      #expect(!isDenied)
    }
    #expect(master.core.state.jobs.jobs.map(\.spec.qualifiedID) == ["ann@f", "bob@f"])
  }

  @Test mutating func `no input can name the files of a later job of another user`() {
    master.submit(job("early", of: "ann", input: "nightly:a"))
    master.submit(job("guess", of: "ann", input: "nightly--2:a"))
    #expect(isDenied)
    master.submit(job("nightly", of: "bob"))
    #expect(master.core.state.jobs.jobs.map(\.spec.fileID) == ["early", "nightly--2"])
  }

  @Test mutating func `a user's tasks can read shared data and its own, but no data of other users`() {
    master.submit(job("secret", of: "ann"))
    master.submit(job("own", of: "bob"))
    let inputs = ["secret:a": true, "99:a": true, "own:a": false, "scenes:a": false, "a": false]
    for (i, (input, isForeign)) in inputs.sorted(by: { $0.key < $1.key }).enumerated() {
      master.turn(.restricted(.submitted(master.request(), job("j\(i)", of: "bob", input: input))))
      #expect(isDenied == isForeign, "\(input)")
    }
    let accept = FrameworkRequest.accept([], job("f", of: "bob", input: "secret:a"), hasRoom: true)
    let demand = ShapeDemand(key: 1, resources: .cores(1), count: 1, inputs: ["secret:a"])
    master.turn(.frameworkSubscribed(SessionNumber(100), FrameworkInfo(id: "f", user: "bob")))
    for request in [accept, .demand([demand]), .locate(["secret:a"])] {
      master.turn(.restricted(.frameworkSaid(SessionNumber(100), master.request(), request)))
      #expect(isDenied)
    }
    master.submit(job("by-operator", of: "root", input: "secret:a"))
    #expect(isDenied)
    master.submit(job("by-operator", of: "root", input: "ann@secret:a"))
    #expect(!isDenied)
  }
}
