import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: the table of outputs") struct OutputTableTests {
  /// A table, and a dictionary that gets the same changes. The tasks 1 to 600 are an array, and ten others follow.
  private struct Pair {
    var table = OutputTable()
    var reference: [TaskNumber: TaskOutputs] = [:]
    var random: SeededRandom
    let firstIndex: Int
    let step: Int
    let head = JobNumber(1)
    static let all = TaskRange(first: 1, count: 610)

    init(seed: UInt64) {
      random = SeededRandom(seed)
      firstIndex = [0, 890, 99_990][Int(seed % 3)]
      step = [1, 7, 1, 500, 1_001][Int(seed % 5)]
    }

    mutating func number(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }

    mutating func task() -> TaskNumber {
      TaskNumber(UInt64(random.one(in: 2) ? number(1...610) : number(250...262)))
    }

    mutating func range() -> TaskRange {
      let first = random.one(in: 4) ? 1 : task().index
      return TaskRange(first: TaskNumber(UInt64(first)), count: UInt32(number(1...611 - first)))
    }

    mutating func ranges() -> [TaskRange] {
      let ends = Set((0..<2 * number(1...6)).map { _ in task() }).sorted()
      return stride(from: 1, to: ends.count, by: 2).map {
        TaskRange(first: ends[$0 - 1], count: UInt32(ends[$0].index - ends[$0 - 1].index))
      }
    }

    func extent(of task: TaskNumber) -> OutputBlock.Extent? {
      guard task.index <= 600 else { return nil }
      let start = (task.index - 1) / 256 * 256
      let tasks = TaskRange(first: TaskNumber(UInt64(start + 1)), count: UInt32(min(256, 600 - start)))
      return OutputBlock.Extent(
        tasks: tasks,
        firstIndex: UInt32(firstIndex + step * start),
        step: UInt32(step)
      )
    }

    mutating func path(of task: TaskNumber) -> String {
      let index = firstIndex + step * ((random.one(in: 8) ? self.task() : task).index - 1)
      let paths = [
        "out", "out-\(index)", "\(index)/part1.h5", "0000\(index)-\(index)", "v1\(index)", "\(index)0",
        "\u{1}",
        "\u{e9}\(index)", "e\u{301}\(index)", String(repeating: "1-", count: 40) + "\(index)",
      ]
      return paths[number(0...paths.count - 1)]
    }

    mutating func attempt() -> AttemptID { AttemptID(random.next() >> number(0...64)) }

    mutating func outputs(of task: TaskNumber) throws -> TaskOutputs {
      let value = TaskTemplate.Variable(name: "key", value: String(repeating: "x", count: number(0...300)))
      var outputs = try TaskOutputs(random.one(in: 6) ? [value] : [])
      for _ in 0..<(random.one(in: 20) ? 40 : number(0...3)) {
        var file = WrittenFile(path: path(of: task), origin: attempt(), digest: random.next())
        file.isDeclared = !random.one(in: 5)
        file.isOutdated = random.one(in: 5)
        if random.one(in: 5) { file.distantReaders = [self.task(), WrittenFile.anyReader] }
        outputs.set(files: [file])
      }
      if random.one(in: 4) { outputs.lineage.since = attempt() }
      if random.one(in: 4) { outputs.lineage.identity = self.task() }
      if random.one(in: 4) { outputs.lineage.resumedDigest = random.next() }
      for _ in 0..<number(0...2) {
        let sources = range()
        let until = random.one(in: 2) ? Lineage.always : attempt()
        outputs.lineage.sources.append(
          .init(tasks: sources.first..<sources.end, since: attempt(), until: until)
        )
      }
      return outputs
    }

    func tasks(in ranges: [TaskRange]) -> [TaskNumber] {
      reference.keys.filter { task in ranges.contains { ($0.first..<$0.end).contains(task) } }.sorted()
    }

    mutating func change() throws {
      let task = task()
      switch number(0...99) {
      case 0:
        let range = range()
        table.remove(range, in: head)
        for task in tasks(in: [range]) { reference[task] = nil }
      case 1...2:
        let ranges = random.one(in: 2) ? [range()] : ranges()
        let records = table.records(of: ranges)
        for range in ranges { table.remove(range, in: head) }
        #expect(table.tasks(in: ranges) == [])
        for block in records.blocks { table.insert(block, in: head) }
        for row in records.rows { table.insert(row, in: head) }
      case 3...4:
        let ranges = ranges()
        table.outdateFiles(of: ranges)
        for task in tasks(in: ranges) { reference[task]?.outdateFiles() }
      case 5...24:
        let added = try outputs(of: task)
        let lineage = random.one(in: 2) ? added.lineage : nil
        table.record(added.files, lineage, of: task, in: head, extent: extent(of: task))
        reference[task, default: TaskOutputs()].set(files: added.files)
        if let lineage { reference[task]?.lineage = lineage }
      default:
        let outputs = random.one(in: 8) ? nil : try outputs(of: task)
        table.set(outputs, of: task, in: head, extent: extent(of: task))
        reference[task] = outputs
      }
    }

    mutating func compareWriters() {
      let path = path(of: task())
      let ranges = random.one(in: 2) ? ranges() : nil
      let limit = number(1...4)
      let expected = tasks(in: ranges ?? [Self.all]).filter {
        reference[$0]?.file(at: path) != nil && $0 != 255
      }
      var budget = WorkBudget()
      let found = table.writers(of: path, in: head, among: ranges, limit: limit, &budget) { $0 != 255 }
      #expect(found == Array(expected.prefix(limit)), "\(path)")
      #expect(table.writers(of: path, in: JobNumber(2), limit: 1) == [])
    }
  }

  @Test(arguments: 1...15 as ClosedRange<UInt64>)
  func `the table gives the answers of a dictionary`(seed: UInt64) throws {
    var pair = Pair(seed: seed)
    for _ in 0..<500 {
      try pair.change()
      pair.compareWriters()
      let task = pair.task()
      #expect(pair.table[task] == pair.reference[task])
      #expect(pair.table.lineage(of: task) == pair.reference[task]?.lineage)
    }
    #expect(pair.table.tasks(in: [Pair.all]) == pair.reference.keys.sorted())
    for (task, outputs) in pair.reference {
      #expect(pair.table[task] == outputs)
      #expect(
        pair.table[task]?.files.map { Array($0.path.utf8) } == outputs.files.map { Array($0.path.utf8) }
      )
    }
    pair.table.remove(Pair.all, in: pair.head)
    #expect(pair.table == OutputTable())
  }

  @Test func `no bytes in a block crash a read`() throws {
    var random = SeededRandom(1)
    let extent = OutputBlock.Extent(tasks: TaskRange(first: 1, count: 1), firstIndex: 0, step: 1)
    for length in 1...255 as ClosedRange<UInt8> {
      let bytes = (0..<length).map { _ in UInt8(truncatingIfNeeded: random.next()) }
      let forms = [PathForm(text: "a\u{1}")]
      let block = OutputBlock(extent, baseAttempt: .none, forms: forms, lengths: [length], bytes: bytes)
      #expect(try #require(block)[1] != nil)
    }
  }
}
