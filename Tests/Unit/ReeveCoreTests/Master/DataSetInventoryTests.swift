import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Inventories of data sets") struct DataSetInventoryTests {
  /// Scans files of one byte in the directory `d`. `disk` is the identity of the data set, and `directory` that of `d`.
  private func scan(_ names: some Sequence<Int>, disk: UInt64 = 10, directory: UInt64 = 20)
    -> DataSetInventory
  {
    var builder = DataSetInventory.Builder()
    var parent = DataSetInventory.Entry(path: "d", kind: .directory)
    var root = DataSetInventory.Entry(path: "", kind: .directory)
    for name in names {
      let file = DataSetInventory.Entry(file: "d/\(name)", size: 1)
      builder.add(file)
      parent.add(file)
    }
    root.add(parent)
    parent.identity = directory
    root.identity = disk
    root.isMountPoint = true
    builder.add(parent)
    builder.add(root)
    return builder.inventory
  }

  private func lost(_ inventory: DataSetInventory) -> [String] {
    inventory.entries.filter(\.isLost).map(\.path)
  }

  private func node(_ name: String, _ inventory: DataSetInventory?) -> SharingNode {
    var node = SharingNode(NodeStatus(number: NodeNumber(1), name: name, state: .up, total: .zero), rack: "r")
    node.inventory = inventory
    return node
  }

  /// Whether a job may read a path if one node lists these files, and the other one is silent.
  private func isComplete(_ path: String, listed: Range<Int>, silent: DataSetInventory?) throws -> Bool {
    let input = try DataName(set: "set", path: path)
    let inventory = scan(listed)
    var survey = DataSetSurvey(of: input)
    let files = listed.map { "d/\($0)" }.filter { path == "d" || PathPattern(path).matches($0) }.map { path in
      var file = SharedFile(path: path)
      file.size = 1
      return file
    }
    let probes = inventory.directories(for: input).map {
      DirectoryProbe(identity: $0.identity, isEmpty: false)
    }
    survey.add(files, probes: probes, of: node("a", inventory))
    survey.add(silent: node("b", silent), problem: "the node is lost")
    return survey.gap == nil
  }

  @Test(arguments: [3, 5_000]) func `a new disk is lost until it has all files`(count: Int) {
    var inventory = scan(0..<count).updated(by: DataSetInventory())
    #expect(lost(inventory) == [""])
    inventory = inventory.updated(by: scan(1..<count, disk: 11, directory: 21))
    #expect(lost(inventory) == [""])
    let restored = scan(0..<count, disk: 11, directory: 21)
    #expect(inventory.updated(by: restored) == restored)
  }

  @Test func `files can be deleted, and a directory can be replaced by any but an empty one`() {
    for later in [scan([1]), scan([]), scan([7], directory: 21)] {
      #expect(scan(0..<3).updated(by: later) == later)
    }
    #expect(lost(scan(0..<3).updated(by: scan([], directory: 21))) == ["d"])
  }

  @Test func `a large share is summarised`() {
    #expect(scan(0..<5_000).entries.map(\.kind) == [.directory, .summary])
  }

  @Test(arguments: [3, 5_000]) func `a silent copy is no gap, but a silent part is`(count: Int) throws {
    #expect(try isComplete("d", listed: 0..<count, silent: scan(0..<count)))
    #expect(try !isComplete("d", listed: 0..<count, silent: scan(0...count)))
    #expect(try !isComplete("d", listed: 0..<count, silent: nil))
    #expect(try isComplete("d/1", listed: 0..<count, silent: scan(0..<count)))
    #expect(try isComplete("d/1", listed: 0..<count, silent: scan(0...count)) == (count == 3))
  }

  @Test(arguments: [1, 2]) func `a file below a silent summary needs a second copy`(copies: Int) throws {
    var survey = DataSetSurvey(of: try DataName(set: "set", path: "d/1"))
    for i in 0..<copies { survey.add([SharedFile(path: "d/1")], probes: [], of: node("n\(i)", nil)) }
    survey.add(silent: node("b", scan(0..<5_000)), problem: "the node is lost")
    #expect((survey.gap == nil) == (copies == 2))
  }

  @Test(arguments: [1, 2]) func `a silent copy with other content is a gap, unless it is outvoted`(
    copies: Int
  )
    throws
  {
    var file = SharedFile(path: "f")
    file.checksum = .zero
    var remembered = DataSetInventory.Entry(file: "f", size: file.size)
    remembered.identity = 7
    var survey = DataSetSurvey(of: try DataName(set: "set", path: "f"))
    for i in 0..<copies { survey.add([file], probes: [], of: node("n\(i)", nil)) }
    survey.add(silent: node("b", DataSetInventory([remembered])), problem: "the node is lost")
    #expect((survey.gap == nil) == (copies == 2))
  }

  @Test func `new files on a replaced disk aren't left out`() throws {
    let input = try DataName(set: "set", path: "d")
    var old = SharedFile(path: "d/0")
    old.size = 1
    for (listed, isGap) in [([], false), ([SharedFile(path: "d/new")], true)] {
      var survey = DataSetSurvey(of: input)
      survey.add([old], probes: [], of: node("a", nil))
      survey.add(listed, probes: [.absent, .absent], of: node("b", scan([0])))
      #expect((survey.gap != nil) == isGap)
    }
  }

  @Test func `a pattern needs only the files that it selects`() throws {
    #expect(try isComplete("d/[01]", listed: 0..<2, silent: scan(1..<3)))
    #expect(try !isComplete("d/[12]", listed: 0..<2, silent: scan(1..<3)))
  }
}
