import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Lines of logs") struct LogLinesTests {
  private func lines(
    prefix: String = "",
    grep: String? = nil,
    tail: Int? = nil,
    isShared: Bool = false
  ) throws -> LogLines {
    var format = LogLines.Format()
    format.prefix = prefix
    format.tail = tail
    format.isShared = isShared
    format.pattern = try grep.map { try LinePattern($0, field: "--grep") }
    return LogLines(format)
  }

  /// The output for a text that arrives in pieces of each size, from its beginning to its end.
  private func shown(_ text: String, by lines: LogLines) -> Set<String> {
    let bytes = Array(text.utf8)
    let results = (1...max(1, bytes.count)).map { size in
      var lines = lines
      var shown: [UInt8] = []
      for start in stride(from: 0, to: bytes.count, by: size) {
        shown += lines.consume(Array(bytes[start..<min(start + size, bytes.count)]))
      }
      return String(decoding: shown + lines.end(), as: UTF8.self)
    }
    return Set(results)
  }

  @Test func `a rank selects its lines, and its label is removed`() {
    var format = LogLines.Format()
    format.rank = 1
    #expect(shown("0: a\n1: b\n11: c\n 1: d\n0: 1: e\n1: f", by: LogLines(format)) == ["b\nd\nf\n"])
  }

  @Test func `the output of a single task is unchanged`() throws {
    #expect(shown("a\n\u{0}b\r\nno newline", by: try lines()) == ["a\n\u{0}b\r\nno newline"])
  }

  @Test func `each line begins with its task, and the last one is ended`() throws {
    #expect(shown("a\n\nb", by: try lines(prefix: "j/t: ")) == ["j/t: a\nj/t: \nj/t: b\n"])
    #expect(shown("", by: try lines(prefix: "j/t: ")) == [""])
  }

  @Test func `lines are selected as by grep -E`() throws {
    let text = "error: x\nfine\nan Error\n\u{0}late error"
    #expect(shown(text, by: try lines(grep: "error|^an")) == ["error: x\nan Error\n\u{0}late error\n"])
    #expect(shown(text, by: try lines(grep: "^error")) == ["error: x\n"])
    #expect(shown(text, by: try lines(grep: "fine$")) == ["fine\n"])
    #expect(shown(text, by: try lines(grep: "[0-9]+")) == [""])
    #expect(throws: Refusal.self) { try lines(grep: "(") }
  }

  @Test func `the last lines are those that the pattern selects`() throws {
    let text = "a1\nb1\na2\nb2\na3\nb3"
    #expect(shown(text, by: try lines(tail: 2)) == ["a3\nb3"])
    #expect(shown(text, by: try lines(grep: "a", tail: 2)) == ["a2\na3\n"])
    #expect(shown(text, by: try lines(prefix: "t: ", tail: 1)) == ["t: b3\n"])
    #expect(shown(text, by: try lines(tail: 10)) == [text])
  }

  @Test func `each state of a progress bar is a line if several tasks are followed`() throws {
    var shared = try lines(prefix: "t: ", isShared: true)
    #expect(shown("\r1%\r2%\r\n\nend\r\n", by: shared) == ["t: 1%\nt: 2%\nt: \nt: end\n"])
    #expect(shared.consume(Array("\r1%\r2%".utf8)) == Array("t: 1%\n".utf8))
    #expect(shown("1%\r2%\n", by: try lines(prefix: "t: ")) == ["t: 1%\r2%\n"])
  }

  @Test func `after the existing output, new lines come at once`() throws {
    var alone = try lines(tail: 1)
    #expect(alone.consume(Array("a\nb\nhalf".utf8)).isEmpty)
    #expect(alone.release() == Array("half".utf8))
    #expect(alone.consume(Array(" done\nnext".utf8)) == Array(" done\nnext".utf8))
    var shared = try lines(tail: 1, isShared: true)
    #expect(shared.consume(Array("a\nb\nhalf".utf8)).isEmpty)
    #expect(shared.release() == Array("b\n".utf8))
    #expect(shared.consume(Array(" done\nnext".utf8)) == Array("half done\n".utf8))
    #expect(shared.end() == Array("next\n".utf8))
  }

  @Test func `matching lines are counted`() throws {
    var lines = try lines(grep: "a", tail: 1)
    _ = lines.consume(Array("a\nb\na\na".utf8))
    _ = lines.end()
    #expect(lines.count == 3)
  }
}

@Suite("Search for tasks to follow") struct LogSearchTests {
  private func task(_ number: UInt64, _ state: TaskState) -> TaskView {
    TaskView(number: TaskNumber(number), name: "t\(number)", job: JobID("j"), state: state)
  }

  /// Passes a list of tasks to the search, each as a page. Tasks have output if they have started.
  /// - Returns: the numbers of the tasks to follow.
  private func list(_ tasks: [TaskView], in search: inout LogSearch, hasRoom: Bool = true) -> [UInt64] {
    search.begin()
    return tasks.filter { task in
      let hasOutput = [.running, .succeeded, .failed].contains(task.state)
      defer { search.endPage(nextToken: "after \(task.name)") }
      return search.considerTask(.init(task), hasOutput: hasOutput, hasRoom: hasRoom)
    }.map(\.number.rawValue)
  }

  @Test func `each task is followed once, and ended ones are not listed again`() {
    var search = LogSearch()
    #expect(list([task(1, .running), task(2, .queued), task(3, .succeeded)], in: &search) == [1, 3])
    #expect(!search.isComplete && search.firstPageToken == "")
    #expect(list([task(1, .succeeded), task(2, .running), task(3, .succeeded)], in: &search) == [2])
    #expect(!search.isComplete && search.firstPageToken == "after t1")
    #expect(list([task(2, .cancelled), task(3, .succeeded)], in: &search) == [])
    #expect(search.isComplete && search.firstPageToken == "after t3")
  }

  @Test func `followed tasks share one range, and a list from the start doesn't repeat them`() {
    var search = LogSearch()
    let tasks = (1...100).map { task($0, .succeeded) }
    #expect(list(Array(tasks[..<50]), in: &search).count == 50)
    #expect(list(Array(tasks[50..<99]), in: &search).count == 49)
    search.rewind()
    #expect(search.firstPageToken == "")
    #expect(list(tasks, in: &search) == [100])
    #expect(search.followedIndices.ranges.count == 1)
  }

  @Test func `a task that finds no room is followed later`() {
    var search = LogSearch()
    #expect(list([task(1, .succeeded), task(2, .running)], in: &search, hasRoom: false) == [])
    #expect(search.isFull && !search.isComplete && search.firstPageToken == "")
    #expect(list([task(1, .succeeded), task(2, .succeeded)], in: &search) == [1, 2])
    #expect(!search.isFull && search.isComplete)
  }
}
