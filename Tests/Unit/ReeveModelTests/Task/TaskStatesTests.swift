import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Task states") struct TaskStatesTests {
  @Test(arguments: [1, 2, 3, 8, 101])
  func `packed states behave like a plain array of states`(count: Int) {
    for seed in 1...20 as ClosedRange<UInt64> {
      var dice = SeededRandom(seed)
      var states = TaskStates(.queued, count: count)
      var plain = Array(repeating: (state: TaskState.queued, isHeld: false), count: count)
      for _ in 0..<60 {
        let start = Int.random(in: 0..<count, using: &dice)
        let end = Int.random(in: start + 1...count, using: &dice)
        let state = TaskState.allCases[Int.random(in: 0..<7, using: &dice)]
        switch Int.random(in: 0..<4, using: &dice) {
        case 0:
          states[start] = state
          plain[start].state = state
        case 1:
          let isHeld = Bool.random(using: &dice)
          states.setHeld(isHeld, at: start..<end)
          for i in start..<end { plain[i].isHeld = isHeld }
        case 2: states.compact()
        default: #expect(TaskStates(bytes: states.bytes, count: count) == states)
        }
        #expect(
          (0..<count).allSatisfy { states[$0] == plain[$0].state && states.isHeld($0) == plain[$0].isHeld }
        )
        let run = states.run(in: start..<count)
        #expect(run.state == plain[start].state && run.isHeld == plain[start].isHeld)
        #expect(run.indices.allSatisfy { plain[$0] == plain[start] })
        #expect(run.indices.upperBound == count || plain[run.indices.upperBound] != plain[start])
      }
    }
  }

  @Test func `states take one byte if all are equal, otherwise half a byte per task`() {
    var states = TaskStates(.queued, count: 1_000_000)
    #expect(states.bytes.count == 1)
    states[7] = .assigned
    #expect(states.bytes.count == 500_000)
    states[7] = .queued
    states.compact()
    #expect(states.bytes.count == 1 && states == TaskStates(.queued, count: 1_000_000))
  }

  @Test func `invalid bytes are refused`() {
    #expect(TaskStates(bytes: [16], count: 9) == nil)
    #expect(TaskStates(bytes: [], count: 4) == nil)
    #expect(TaskStates(bytes: [0, 0], count: 9) == nil)
  }
}

@Suite("Placeholders") struct PlaceholdersTests {
  private let all = Placeholders(
    job: JobID("j"),
    task: "t.3",
    attempt: AttemptID(term: Term(1), number: 2),
    index: 3,
    value: "%{job}"
  )

  @Test(arguments: [
    ("plain", "plain"), ("%{index}", "3"), ("a-%{index}.png", "a-3.png"), ("%{job}/%{task}", "j/t.3"),
    ("%{attempt}", "1.2"), ("%{value}", "%{job}"), ("%{value}%{index}", "%{job}3"), ("%d %s %%", "%d %s %%"),
    ("%{http_code}", "%{http_code}"), ("%{index", "%{index"), ("%", "%"), ("100%", "100%"), ("", ""),
    ("%%{index}", "%{index}"), ("${a%%{*}", "${a%%{*}"), ("ä%{index}ö", "ä3ö"),
  ])
  func `known placeholders are replaced, everything else is unchanged`(_ word: String, _ expected: String) {
    #expect(all.expand(word) == expected)
  }

  @Test func `placeholders are replaced only until the result is too long for any command`() {
    let value = String(repeating: "v", count: 100_000)
    let large = Placeholders(job: JobID("j"), task: "t", attempt: .none, index: 0, value: value)
    let word = large.expand(String(repeating: "%{value}", count: 1_000)).utf8.count
    #expect(word > Limits.argumentBytes && word < 3 * Limits.argumentBytes)
    let words = large.expand(all: Array(repeating: "-%{value}", count: 1_000))
    let bytes = words.reduce(0) { $0 + $1.utf8.count }
    #expect(words.count == 1_000 && bytes > Limits.commandBytes && bytes < 2 * Limits.commandBytes)
    #expect(large.expand(all: ["%{value}%{task}", "%{value}"]) == [value + "t", value])
  }

  @Test func `a task outside an array has neither index nor value`() {
    let single = Placeholders(job: JobID("j"), task: "t", attempt: .none, index: nil, value: nil)
    #expect(single.expand("%{index} %{value} %{task}") == "%{index} %{value} t")
  }
}

@Suite("Retries and warnings") struct RetryRuleTests {
  @Test func `the wait doubles up to five minutes`() {
    let rule = RetryRule(limit: 100, delay: .seconds(1))
    #expect((0...4).map { rule.wait(after: $0).seconds } == [1, 2, 4, 8, 16])
    #expect(rule.wait(after: 20).seconds == 300 && rule.wait(after: .max).seconds == 300)
    #expect(RetryRule(limit: 1, delay: .seconds(3_600)).wait(after: 9).seconds == 3_600)
    #expect(RetryRule(limit: 1, delay: .zero).wait(after: 9) == .zero)
  }

  @Test func `a signal counts as the exit code of a shell`() {
    let rule = RetryRule(limit: 1, exitCodes: [137])
    #expect(rule.allows(.signal, status: -9, after: 0) && !rule.allows(.signal, status: -15, after: 0))
  }

  @Test func `a task that succeeded, was cancelled or never ran isn't retried`() {
    let rule = RetryRule(limit: 1)
    for reason in [FailureReason.cancelled, .dependencyFailed, .jobStopped, .none] {
      #expect(!rule.allows(reason, status: 0, after: 0))
    }
    #expect(rule.allows(.exitCode, status: 1, after: 0) && !rule.allows(.exitCode, status: 1, after: 1))
  }

  @Test(
    arguments: [("USR1@60s", 10), ("SIGUSR2@1m", 12), ("usr1@5s", 10), ("15@10s", 15)] as [(String, Int32)]
  )
  func `a warning consists of a signal and a time`(_ text: String, _ signal: Int32) throws {
    #expect(try TimeWarning.parse(text, field: "warning").signal == signal)
  }

  @Test(arguments: ["", "USR1", "@60s", "KILL@5s", "9@5s", "USR1@", "USR1@x", "USR1@-5s"])
  func `an invalid warning is refused`(_ text: String) {
    #expect { try TimeWarning.parse(text, field: "warning") } throws: { ($0 as? Refusal)?.field == "warning" }
  }
}
