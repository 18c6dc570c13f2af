import ReeveJobFile
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Job files: large files") struct LargeJobFileTests {
  /// Creates tasks of about 190 bytes, each with the common keys.
  private static func file(tasks: Int) -> [UInt8] {
    var text =
      #"{"name": "large", "defaults": {"cpus": 1, "memory": "512MiB", "env": {"MODE": "fast"}}, "tasks": ["#
    for i in 0..<tasks {
      if i > 0 { text += "," }
      let after = i < 2 ? "" : #""task-\#(i - 1)", "task-\#(i / 2)""#
      text += """

        {"id": "task-\(i)", "command": ["render.py", "--tile", "\(i)", "--output=/data/out/tile-\(i).png"],
         "cpus": \(i % 4 + 1), "memory": "2GiB", "time": "10m", "after": [\(after)]}
        """
    }
    return Array((text + "]}").utf8)
  }

  /// Takes 0.3 s for 18.7 MB on a fast machine.
  @Test(.optimised) func `a hundred thousand tasks are read within 10 s`() throws {
    let bytes = Self.file(tasks: 100_000)
    var job = JobSpec(id: JobID(""))
    let time = try cpuTime { job = try readJobFile(bytes, id: nil, user: "ann") }
    #expect(job.count == 100_000 && job.templates.count == 4 && job.dependencies.count == 199_996)
    #expect(job.command(7) == ["render.py", "--tile", "7", "--output=/data/out/tile-7.png"])
    #expect(time < .seconds(10))
  }
}
