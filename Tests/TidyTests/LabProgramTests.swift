import Foundation
import Testing

/// `reeve` starts `reeve-lab` for some commands, and users don't notice.
@Suite("The program reeve-lab") struct LabProgramTests {
  @Test(arguments: ["bench", "simulate"])
  func `both ways to ask for help print the same`(verb: String) throws {
    let asked = try Program.run(["help", verb])
    let option = try Program.run([verb, "--help"])
    #expect(asked.status == 0 && !asked.output.isEmpty && asked.output == option.output)
  }

  @Test func `reeve-lab prints its errors and its version like reeve`() throws {
    let wrong = try Program.run(["bench", "--repeats", "0"])
    #expect(wrong.status == 2 && wrong.errors == "reeve: --repeats 0 is out of range\nhint: use 1 to 1000\n")
    #expect(try Program.run(["bench", "--zzz"]).errors.contains("`reeve bench --help`"))
    #expect(try Program.run(["bench", "--version"]).output == Program.run(["--version"]).output)
  }

  @Test func `a simulation with many racks gets enough nodes`() throws {
    let run = try Program.run(["simulate", "--racks", "9", "--jobs", "1"])
    #expect(run.status == 0 && run.output.hasPrefix("1 seed in "), "\(run)")
  }

  @Test func `without reeve-lab, the error says how to get it`() throws {
    let folder = FileManager.default.temporaryDirectory.appending(path: "reeve-alone-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let alone = folder.appending(path: "reeve")
    try FileManager.default.copyItem(at: Program.directory.appending(path: "reeve"), to: alone)
    let run = try Program.run(alone, ["simulate"])
    #expect(run.status == 125 && run.errors.contains("package or archive reeve-lab"), "\(run)")
    #expect(run.errors.contains("install the package or archive reeve-lab"), "\(run)")
  }
}
