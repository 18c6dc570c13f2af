import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Data names") struct DataNameTests {
  @Test func `a path belongs to the job's own set unless a set is named before a colon`() throws {
    let job = JobID("nightly")
    #expect(try DataName(parsing: "scene.dat", of: job).description == "nightly:scene.dat")
    #expect(
      try DataName(parsing: "genomes:human/1.fa", of: job) == DataName(set: "genomes", path: "human/1.fa")
    )
    #expect(try DataName(parsing: ":a:b", of: job) == DataName(set: "nightly", path: "a:b"))
    #expect(try DataName(parsing: "nightly:a:b") == DataName(set: "nightly", path: "a:b"))
  }

  @Test(arguments: [
    "", "/etc/passwd", "../x", "a/../b", "a/./b", ".", "..", "a//b", "a/", "x\ny", "x\0y", "genomes:",
    "genomes:../x", "genomes:/x", "no set:x", "a/b:x", String(repeating: "x", count: 256),
  ])
  func `an invalid path or set is refused`(_ text: String) {
    #expect {
      try DataName(parsing: text, of: JobID("job"), field: "tasks[3].inputs")
    } throws: { error in
      (error as? Refusal)?.field == "tasks[3].inputs"
    }
  }

  @Test func `two inputs with the same path, and outputs in another set, are refused`() {
    func validate(inputs: [String] = [], outputs: [String] = []) throws {
      try TaskTemplate(command: ["x"], inputs: inputs, outputs: outputs).validate(at: "tasks[0]")
    }
    #expect(throws: Never.self) { try validate(inputs: ["a", "set:b"], outputs: ["*.out", ":c:d"]) }
    #expect(throws: Refusal.self) { try validate(inputs: ["a", "set:a"]) }
    #expect(throws: Refusal.self) { try validate(inputs: [".messages"]) }
    #expect(throws: Refusal.self) { try validate(outputs: ["set:a"]) }
    #expect(throws: Refusal.self) { try validate(outputs: ["a", "a"]) }
  }

  @Test func `a checksum is parsed from 64 hexadecimal digits, and from nothing else`() {
    let bytes = (0..<32).map { UInt8($0 * 7) }
    let checksum = DataChecksum(bytes: bytes)
    #expect(checksum?.bytes == bytes)
    #expect(checksum.flatMap { DataChecksum(hexadecimal: $0.description) } == checksum)
    for text in [
      "", "0", String(repeating: "g", count: 64), String(repeating: "0", count: 63),
      "٠" + String(repeating: "0", count: 63),
    ] {
      #expect(DataChecksum(hexadecimal: text) == nil)
    }
    #expect(DataChecksum(bytes: [1]) == nil)
  }
}
