import Glibc
package import ReeveModel

/// The state of a master in a file that other masters read. It is one line of fixed length, written with one
/// call:
///
///     PID STARTED COUNT ADDRESS SUCCESSOR HTTP VERSION MACHINE HOST FAULTS BEATS
///
/// Unknown fields are `-`. Later versions may append fields.
package struct MasterRecord: Equatable, Sendable {
  package var process = ProcessIdentity.current
  /// For the leader, a counter that grows while it decides. For a standby, the last position of the journal
  /// that it has.
  package var count: UInt64 = 0
  /// The address of the master, as `host:port`. Empty: it isn't listening.
  package var address = ""
  /// The address of the chosen successor. Empty: any standby may lead.
  package var successor = ""
  /// The address for HTTP, as `host:port`. Empty: the master isn't listening.
  package var http = ""
  /// The ID of its machine, which changes at each boot. Set only if several machines see the file.
  package var machine = ""
  /// The name of the machine, for messages.
  package var host = ""
  /// Set only in etcd, because masters with common files have the same faults.
  package var faults: MasterFaults = []
  /// Grows while a standby works. 0: it doesn't count, as in etcd, where its lease shows that it works.
  package var beats: UInt64 = 0
  package var version = ReleaseVersion.current.description

  /// Creates a record for this process.
  package init(address: String = "", http: String = "") {
    self.address = address
    self.http = http
  }

  private static let bytes = 256

  /// - Returns: `nil` if the line is invalid or incomplete.
  package init?(_ bytes: [UInt8]) {
    // The line is split as bytes, because standbys read it many times a second.
    let fields = bytes.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\n") }
      .map { String(decoding: $0, as: UTF8.self) }
    guard bytes.count == Self.bytes, fields.count >= 5, let pid = Int32(fields[0]),
      let started = UInt64(fields[1]), let count = UInt64(fields[2])
    else { return nil }
    process = ProcessIdentity(pid: pid, started: started)
    self.count = count
    // The end of a long line may be cut off.
    func text(_ index: Int) -> String { index < fields.count && fields[index] != "-" ? fields[index] : "" }
    address = text(3)
    successor = text(4)
    http = text(5)
    version = text(6)
    machine = text(7)
    host = text(8)
    faults = MasterFaults(rawValue: UInt8(text(9)) ?? 0)
    beats = UInt64(text(10)) ?? 0
  }

  package var encoded: [UInt8] {
    let fields = [
      "\(process.pid)", "\(process.started)", "\(count)", address.isEmpty ? "-" : address,
      successor.isEmpty ? "-" : successor, http.isEmpty ? "-" : http, version.isEmpty ? "-" : version,
      machine.isEmpty ? "-" : machine, host.isEmpty ? "-" : host, "\(faults.rawValue)", "\(beats)",
    ]
    let line = Array(fields.joined(separator: " ").utf8.prefix(Self.bytes - 1))
    return line + [UInt8](repeating: UInt8(ascii: " "), count: Self.bytes - 1 - line.count) + [
      UInt8(ascii: "\n")
    ]
  }

  static func read(_ path: String) -> MasterRecord? {
    (try? Descriptor(opening: path, flags: O_RDONLY).contents()).flatMap { MasterRecord($0) }
  }
}
