import ReeveModel
import Testing

@Suite("Observed run times") struct ObservedRunTimesTests {
  @Test func `the first run time is the estimate, and later ones move it towards their mean`() {
    var learnt = ObservedRunTimes()
    let kind = TaskKind(hash: 1)
    #expect(learnt[kind] == nil)
    learnt.recordRunTime(.seconds(100), of: kind)
    #expect(learnt[kind] == .seconds(100))
    // The estimate changes in steps, so a mean close to it doesn't change it.
    learnt.recordRunTime(.seconds(110), of: kind)
    #expect(learnt[kind] == .seconds(100))
    for _ in 0..<100 { learnt.recordRunTime(.seconds(10), of: kind) }
    #expect((learnt[kind] ?? .zero) >= .seconds(10) && (learnt[kind] ?? .zero) <= .seconds(13))
  }

  @Test func `kinds not seen recently are forgotten, others are kept`() {
    var learnt = ObservedRunTimes()
    for hash in 1...20_000 as ClosedRange<UInt64> {
      learnt.recordRunTime(.seconds(1), of: TaskKind(hash: hash))
      learnt.recordRunTime(.seconds(7), of: TaskKind(hash: 0))
    }
    #expect(learnt[TaskKind(hash: 0)] == .seconds(7) && learnt[TaskKind(hash: 20_000)] == .seconds(1))
    #expect(learnt[TaskKind(hash: 1)] == nil)
    #expect(learnt.recent.count + learnt.older.count <= 8_192)
  }

  @Test func `a kind depends on the job's name, user, command and resources`() {
    func kind(
      _ name: String,
      id: String = "j",
      user: String = "u",
      command: [String] = ["a", "b"],
      cpus: Int64 = 1
    )
      -> TaskKind
    {
      let template = TaskTemplate(command: command, resources: Resources(cpuMillis: cpus))
      return TaskKind(of: template, in: JobSpec(id: JobID(id), name: name, user: user))
    }
    #expect(kind("n") == kind("n", id: "k"))
    let others = [
      kind("n"), kind("m"), kind("n", user: "v"), kind("n", command: ["ab"]), kind("n", command: ["a", "c"]),
      kind("n", cpus: 2), kind("", id: "j"), kind("", id: "k"),
    ]
    #expect(Set(others).count == others.count)
  }
}
