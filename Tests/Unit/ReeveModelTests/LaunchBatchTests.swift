import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Launch batches") struct LaunchBatchTests {
  /// Appends the tasks of `spec` to a new batch, until the batch is full.
  private func batch(_ spec: JobSpec) -> LaunchBatch {
    var batch = LaunchBatch()
    batch.carry(NumberedTemplate(number: 0, job: spec.id, template: spec.templates[0]))
    let layout = TaskLayout(of: spec)
    let launches = (0..<layout.count).map {
      LaunchBatch.Launch(attempt: AttemptID(UInt64($0) + 1), task: 1, template: 0)
    }
    let count = batch.append(launches[...], from: 0, of: spec, layout)
    #expect(count == launches.count || batch.isFull)
    return batch
  }

  @Test(.slow) func `holds never accepts a job that overflows a batch, and rejects few that fit`() {
    var held = 0
    var kept = 0
    let letters = [UInt8](repeating: 120, count: 300_000)
    for seed in 1...300 as ClosedRange<UInt64> {
      var dice = SeededRandom(seed)
      var spec = JobSpec.of(0)
      let length = Int.random(in: 1...letters.count, using: &dice)
      for i in 0..<Int.random(in: 1...20, using: &dice) {
        let text = String(decoding: letters[..<Int.random(in: 0...length, using: &dice)], as: UTF8.self)
        spec.append(name: "task-\(i)", template: 0, arguments: [text, ""], after: [])
        guard dice.one(in: 3) else { continue }
        let count = Int.random(in: 1...40, using: &dice)
        let values = dice.one(in: 2) ? [] : (0..<count).map { _ in text }
        let run = TaskArray.IndexRun(first: .max - 100, count: UInt32(count))
        spec.arrays.append(TaskArray(entry: UInt32(i), runs: [run], values: PackedStrings(values)))
      }
      let fits = !batch(spec).isFull
      let isHeld = LaunchBatch.holds(spec)
      #expect(fits || !isHeld, "seed \(seed)")
      held = held + (isHeld ? 1 : 0)
      kept = kept + (fits ? 1 : 0)
    }
    #expect(held > 100 && held <= kept && held * 10 > kept * 9, "\(held) of \(kept)")
  }
}
