import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Versions of shared files") struct PinnedVersionsTests {
  private var versions = PinnedVersions()
  private var warnings: [String] = []

  /// Reads a directory. Each node has a number as the content of each path.
  private mutating func read(_ nodes: [String: UInt8]...) throws -> [String: UInt8] {
    var survey = DataSetSurvey(of: try DataName(set: "set", path: "d"))
    for (i, contents) in nodes.enumerated() {
      let files = contents.sorted { $0.key < $1.key }.map { path, content in
        var file = SharedFile(path: path)
        file.checksum = DataChecksum(bytes: repeatElement(content, count: DataChecksum.byteCount))
        return file
      }
      survey.add(
        files,
        probes: [],
        of: SharingNode(NodeStatus(number: NodeNumber(1), name: "n\(i)", state: .up, total: .zero), rack: "r")
      )
    }
    var pins = DataSetPins(job: JobNumber(1))
    let choices = try versions.choose(in: survey, adding: &pins)
    versions.add(pins)
    warnings += pins.warnings
    var restored = PinnedVersions()
    for part in versions.parts(of: pins.job) { restored.add(part) }
    #expect(restored == versions)
    let files = zip(survey.files, choices).compactMap { file, choice in choice.map { file.versions[$0].file }
    }
    return files.reduce(into: [:]) { $0[$1.path] = $1.checksum?.bytes[0] }
  }

  @Test mutating func `a job gets the version of most nodes, and keeps it when that becomes the rarest`()
    throws
  {
    #expect(try read(["d/a": 1], ["d/a": 2], ["d/a": 2]) == ["d/a": 2])
    #expect(warnings == [#"set:d/a differs on "n0" from the version that the job reads"#])
    #expect(try read(["d/a": 1], ["d/a": 1], ["d/a": 2]) == ["d/a": 2])
    #expect((try? read(["d/a": 1])) == nil)
  }

  @Test(
    arguments: [
      [["d/a": 1], ["d/a": 2]], [["d/a": 1], ["d/a/b": 1]], [["d/\u{e9}": 1], ["d/e\u{301}": 1]],
    ] as [[[String: UInt8]]]
  )
  mutating func `copies without a majority, and names that clash, are rejected`(nodes: [[String: UInt8]]) {
    #expect((try? read(nodes[0], nodes[1])) == nil)
  }

  @Test mutating func `a directory joins the parts of all nodes, gains no file, and must lose none`() throws {
    #expect(try read(["d/a": 1], ["d/b": 2]) == ["d/a": 1, "d/b": 2])
    #expect(try read(["d/a": 1, "d/b": 2, "d/c": 3]) == ["d/a": 1, "d/b": 2])
    #expect((try? read(["d/a": 1, "d/c": 3])) == nil)
    #expect(warnings == [])
  }
}
