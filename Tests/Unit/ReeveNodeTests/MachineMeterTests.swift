import Foundation
import ReeveNode
import ReeveModel
import Testing

@Suite struct `A machine's counters` {
  @Test func `counters are reported as rates per second since the last reading`() async throws {
    try await TestNode.run { node in
      let proc = "\(node.directory)/proc"
      for folder in ["net", "pressure"] {
        try FileManager.default.createDirectory(
          atPath: "\(proc)/\(folder)",
          withIntermediateDirectories: true
        )
      }
      func write(_ name: String, _ text: String) throws {
        try text.write(toFile: "\(proc)/\(name)", atomically: false, encoding: .utf8)
      }
      try write("meminfo", "MemTotal:  4000 kB\nMemFree:  100 kB\nMemAvailable:  1000 kB\n")
      try write("loadavg", "1.25 0.5 0.1 2/300 17\n")
      try write("pressure/io", "some avg10=12.50 avg60=1.00 avg300=0.00 total=1\nfull avg10=9.00 avg60=0\n")
      try write("stat", "cpu  100 0 100 700 100 0 0 0 50 0\ncpu0 1 1 1 1\ncpu1 1 1 1 1\nintr 5\n")
      try write(
        "net/dev",
        "Inter-| Receive\n face |bytes\n    lo: 9 9 9 9 9 9 9 9 9 9\n  eth0: 1000 1 0 0 0 0 0 0 50 1\n"
      )
      var meter = MachineMeter(directory: node.directory, root: node.directory)
      #expect(meter.read(at: Instant(microseconds: 0)) == nil)
      // The two cores had 400 ticks, and 100 of them were idle.
      try write("stat", "cpu  300 0 200 750 150 0 0 0 90 0\ncpu0 1 1 1 1\ncpu1 1 1 1 1\nintr 5\n")
      try write("net/dev", "    lo: 99 9 9 9 9 9 9 9 99 9\n  eth0: 5000 1 0 0 0 0 0 0 250 1\n")
      let found = meter.read(at: Instant(microseconds: 2_000_000))
      let use = try #require(found)
      #expect(use.cpuMillis == 1_500 && use.memory == 3_000 << 10 && use.load == 1_250)
      #expect(use.received == 2_000 && use.sent == 100)
      #expect(use.pressure == .init(cpu: 0, memory: 0, io: 125))
      #expect(use.diskFree > 0)
    }
  }

  @Test func `the counters of this machine can be read`() throws {
    var meter = MachineMeter(directory: "/tmp")
    _ = meter.read(at: Instant(microseconds: 0))
    let found = meter.read(at: Instant(microseconds: 1_000_000))
    let use = try #require(found)
    #expect(use.memory > 0 && use.diskFree > 0)
  }
}
