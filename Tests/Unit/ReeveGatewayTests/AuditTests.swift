import Foundation
import Logging
import ReeveModel
import ReeveRuntime
import Testing

@Suite("Audit file") struct AuditTests {
  private func record(_ result: String, from peer: String = "10.0.0.1:1") -> AuditRecord {
    AuditRecord(actor: "ann", peer: peer, action: "cancel", object: "a\n\"b", result: result)
  }

  @Test func `repeated rejections become one line per period, and successes a line each`() {
    var buffer = AuditBuffer()
    var now = BootClock().now()
    for port in 0..<100 { buffer.add(record("denied", from: "10.0.0.1:\(port)")) }
    for _ in 0..<2 { buffer.add(record("ok")) }
    #expect(buffer.takeDueRecords(at: now).map(\.result) == ["denied", "ok", "ok"])
    #expect(buffer.takeDueRecords(at: now).isEmpty)
    now.boot = now.boot + AuditBuffer.period
    #expect(buffer.takeDueRecords(at: now).map(\.count) == [99])
    buffer.add(record("denied"))
    #expect(buffer.takeDueRecords(at: now).map(\.count) == [1])
  }

  @Test func `rejections of many peers are counted together`() {
    var buffer = AuditBuffer()
    for host in 0..<10_000 { buffer.add(record("denied", from: "\(host):1")) }
    let records = buffer.takeDueRecords(at: BootClock().now(), isLast: true)
    #expect(records.count == AuditBuffer.kindsMax + 1 && records.reduce(0) { $0 + $1.count } == 10_000)
  }

  @Test func `each actor has its own quota, which returns after a period`() {
    var quota = AuditQuota()
    let start = BootClock().now().boot
    let full = AuditQuota.bytesPerPeriod
    let lines = [
      ("eve", full, start), ("eve", 1, start), ("bob", 1, start), ("eve", 1, start + AuditQuota.period),
    ]
    let admitted = lines.map { quota.admitLine(bytes: $0.1, of: $0.0, at: $0.2) }
    #expect(admitted == [true, false, true, true])
  }

  @Test func `the file is private, has lines of JSON, and is rotated`() throws {
    let directory = "\(FileManager.default.temporaryDirectory.path)/reeve-audit-\(UUID())"
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let audit = AuditLog(directory: directory, fileBytes: 10, log: Logger(label: "test"))
    for _ in 0..<7 {
      audit.record(record("ok"))
      audit.flush()
    }
    let names = try FileManager.default.contentsOfDirectory(atPath: directory).sorted()
    #expect(names == ["", ".1", ".2", ".3", ".4"].map { "audit.jsonl\($0)" })
    let path = directory + "/audit.jsonl"
    #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o600)
    let line = try JSONSerialization.jsonObject(with: Data(contentsOf: URL(filePath: path))) as? [String: Any]
    #expect(line?["object"] as? String == "a\n\"b")
    #expect(line?.keys.sorted() == ["action", "actor", "count", "object", "peer", "result", "time"])
  }
}
