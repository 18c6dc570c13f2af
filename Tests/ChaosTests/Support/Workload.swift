import Foundation
import ReeveModel
import ReeveTestSupport

/// Jobs of short tasks that run during the faults. The same seed gives the same jobs.
struct Workload {
  /// The behaviour of a task. The script gets it as its first argument.
  enum Kind: String, CaseIterable {
    /// Sleeps and exits with 0.
    case plain
    /// Exits with 3.
    case fails
    /// Exits with 0 on SIGTERM.
    case polite
    /// Exceeds its time limit.
    case overlong
  }

  struct Job {
    var spec: JobSpec
    /// Cancels the job or one task, this number of milliseconds after the submission.
    var cancel: (after: Int, task: String?)?
    /// Milliseconds until the submission is repeated with its key. The master must recognise it.
    var again: Int?
    /// Milliseconds until the output of the first task is read.
    var read: Int?
    /// Whether the job is then submitted with another key. It must be refused.
    var isImpersonated = false
  }

  static let failingCode: Int32 = 3

  /// The path of the script that all tasks run.
  let script: String
  let seed: UInt64

  /// The script of all tasks. Each line is one write to a file that is only appended to. The order of lines
  /// is therefore the order of events, without a clock.
  static func scriptText(history: String) -> String {
    """
    say() { echo "$1 $REEVE_JOB_ID $REEVE_TASK_ID $REEVE_ATTEMPT $REEVE_NODE $2" >> \(history); }
    say start
    code=0
    case $1 in
    polite) trap 'say polite; exit 0' TERM; sleep $2 & wait $! ;;
    overlong) sleep 60 ;;
    fails) sleep $2; code=\(failingCode) ;;
    *) sleep $2 ;;
    esac
    echo out $REEVE_TASK_ID
    say end $code
    exit $code

    """
  }

  func job(_ number: Int) -> Job {
    var random = SeededRandom(seed &* 1_000_003 &+ UInt64(number))
    var spec = JobSpec(id: JobID("chaos-\(number)"))
    spec.key = "request-\(number)"
    let count = Int.random(in: 1...18, using: &random)
    let isChain = random.one(in: 5)
    for i in 0..<count {
      let kind = Self.kind(&random)
      let after = Self.dependencies(of: i, isChain: isChain, &random)
      let milliseconds =
        random.one(in: 8)
        ? Int.random(in: 500...2_000, using: &random)
        : Int.random(in: 5...300, using: &random)
      if !spec.templates.contains(template(kind)) { spec.templates.append(template(kind)) }
      spec.append(
        name: "t\(i)",
        template: spec.templates.firstIndex(of: template(kind)) ?? 0,
        arguments: [String(format: "%.3f", Double(milliseconds) / 1_000)],
        after: after
      )
    }
    var job = Job(spec: spec)
    if random.one(in: 5) {
      let task = random.one(in: 2) ? "t\(Int.random(in: 0..<count, using: &random))" : nil
      job.cancel = (Int.random(in: 0...1_500, using: &random), task)
    }
    if random.one(in: 4) { job.again = Int.random(in: 0...3_000, using: &random) }
    if random.one(in: 3) { job.read = Int.random(in: 0...3_000, using: &random) }
    job.isImpersonated = random.one(in: 10)
    if random.one(in: 20) { Self.makeExtreme(&job) }
    return job
  }

  /// Requests the largest values that are accepted. No node can run the job, so it is cancelled.
  private static func makeExtreme(_ job: inout Job) {
    job.spec.mayWaitForNodes = true
    for i in job.spec.templates.indices {
      job.spec.templates[i].resources = Resources(
        cpuMillis: Limits.cpuMillis,
        memory: Limits.bytes,
        disk: Limits.bytes
      )
      job.spec.templates[i].timeLimit = Limits.timeLimit
      job.spec.templates[i].priority = Limits.priority.upperBound
    }
    job.cancel = (3_000, nil)
  }

  func template(_ kind: Kind) -> TaskTemplate {
    var template = TaskTemplate(
      command: ["/bin/sh", script, kind.rawValue],
      resources: Resources(cpuMillis: kind == .plain ? 500 : 1_000, memory: 1 << 20)
    )
    template.timeLimit = kind == .overlong ? .seconds(1) : nil
    template.grace = .seconds(1)
    return template
  }

  private static func kind(_ random: inout SeededRandom) -> Kind {
    switch Int.random(in: 0..<60, using: &random) {
    case 0: .overlong
    case 1: .fails
    case 2..<8: .polite
    default: .plain
    }
  }

  /// Ascending indices without repeats.
  private static func dependencies(of i: Int, isChain: Bool, _ random: inout SeededRandom) -> [UInt32] {
    guard i > 0 else { return [] }
    if isChain { return [UInt32(i - 1)] }
    guard random.one(in: 2) else { return [] }
    let count = Int.random(in: 1...3, using: &random)
    return Set((0..<count).map { _ in UInt32(Int.random(in: max(0, i - 6)..<i, using: &random)) }).sorted()
  }
}
