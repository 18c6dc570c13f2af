import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: locations of data") struct RackDataTests {
  var story = RackStory.rack([1, 2, 3])
  let a = DataItem.file("a")

  private mutating func store(_ items: DataItem..., on node: NodeNumber, at time: Int64) {
    var report = NodeReport()
    report.data.stored = items
    story.at(time, .nodeReported(SessionNumber(UInt64(node.rawValue)), node, report))
  }

  private mutating func want(_ item: DataItem, on node: NodeNumber, at time: Int64) {
    var report = NodeReport()
    report.data.missingInputs = [item.name]
    story.at(time, .nodeReported(SessionNumber(UInt64(node.rawValue)), node, report))
  }

  private func located(_ node: NodeNumber) -> [DataLocation] { story.commands[node]?.data.located ?? [] }

  @Test mutating func `a node gets the addresses of other nodes that have a file`() {
    store(a, on: 1, at: 1)
    store(a, on: 2, at: 2)
    want(a, on: 3, at: 3)
    #expect(located(3).map(\.item) == [a])
    #expect(Set(located(3).flatMap(\.addresses)) == ["n-1:1", "n-2:1"])
    // Node 2 doesn't have the file any more.
    want(a, on: 2, at: 4)
    #expect(located(2) == [DataLocation(a, at: ["n-1:1"])])
  }

  @Test mutating func `a file that no node has is sought in other racks, and its address is passed on`() {
    want(a, on: 3, at: 1)
    #expect(story.report.data.soughtNames == [a.name])
    var commands = RackCommands()
    commands.data.located = [DataLocation(a, at: ["far:1"])]
    story.at(2, .masterOrdered(1, commands))
    #expect(located(3) == [DataLocation(a, at: ["far:1"], isRemote: true)])
    // The address is sent once.
    story.at(3, .masterOrdered(1, commands))
    #expect(located(3) == [])
    want(.file("b"), on: 3, at: 4)
    store(.file("b"), on: 1, at: 5)
    #expect(located(3) == [DataLocation(.file("b"), at: ["n-1:1"])])
  }

  @Test mutating func `requests of other racks are answered only for existing files`() {
    store(a, on: 1, at: 1)
    var commands = RackCommands()
    commands.data.soughtNames = [a.name, DataItem.file("b").name]
    story.at(2, .masterOrdered(1, commands))
    #expect(story.report.data.located == [DataLocation(a, at: ["n-1:1"])])
  }

  @Test mutating func `each query is answered once, with the input bytes of each node`() {
    let b = DataItem.file("b", 50)
    store(a, on: 1, at: 1)
    store(a, b, on: 3, at: 1)
    var commands = RackCommands()
    commands.data.queries = [InputQuery(id: 1, names: [a.name, b.name])]
    story.at(2, .masterOrdered(1, commands))
    #expect(
      story.report.data.holders == [
        InputHolder(query: 1, node: 1, bytes: 100), InputHolder(query: 1, node: 3, bytes: 150),
      ]
    )
    store(a, on: 2, at: 3)
    #expect(story.report.data.isEmpty)
    commands.data.queries = [InputQuery(id: 2, names: [DataItem.file("unknown").name])]
    story.at(4, .masterOrdered(1, commands))
    #expect(story.report.data.holders == [] && story.report.data.lastAnswered == 2)
  }

  @Test mutating func `the files of two attempts stay apart, until the master withdraws one`() {
    let older = DataItem.file("a", by: 1)
    let newer = DataItem.file("a", 200, sum: 2, by: 9)
    store(older, on: 1, at: 1)
    store(newer, on: 2, at: 2)
    want(older, on: 3, at: 3)
    #expect(located(3) == [DataLocation(older, at: ["n-1:1"])])
    want(a, on: 3, at: 4)
    #expect(located(3) == [])
    var commands = RackCommands()
    commands.data.withdrawn = [older.name]
    commands.data.bound = [newer.name]
    story.at(5, .masterOrdered(1, commands))
    #expect(
      story.commands[1]?.data.superseded == [older.name] && story.commands[3]?.data.bound == [newer.name]
    )
  }

  @Test mutating func `if the copies of a file differ, the most frequent one counts`() {
    let one = DataItem.file("a", sum: 1, by: .none)
    let other = DataItem.file("a", sum: 2, by: .none)
    store(other, on: 1, at: 1)
    store(one, on: 2, at: 2)
    store(one, on: 3, at: 3)
    want(a, on: 1, at: 4)
    #expect(located(1).map(\.item) == [one])
    #expect(story.commands[1]?.data.superseded == [])
  }

  @Test mutating func `the files of a node are forgotten when it registers again`() {
    store(a, on: 1, at: 1)
    story.at(2, .nodeConnected(11, .node(1, .cores(8), serial: 2)))
    want(a, on: 3, at: 3)
    #expect(located(3) == [] && story.report.data.soughtNames == [a.name])
  }
}
