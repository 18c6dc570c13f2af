import Glibc
import Synchronization

/// Checks whether a master on another machine uses a directory on a network file system.
///
/// The kernel's lock may not work between machines. The leader therefore increases a counter in its record,
/// and a master on another machine watches the counter before it writes its own record.
package struct MachineWatch: Sendable {
  package enum Verdict: Equatable, Sendable {
    case isFree
    case isUnclear
    case isTaken
  }

  /// The time without a change after which a master on another machine counts as dead.
  private let silence: Duration
  private var last: MasterRecord?
  private var unchangedFor = Duration.zero

  package init(silence: Duration) { self.silence = silence }

  /// Checks the record in the directory.
  /// - Parameters:
  ///   - record: The current record.
  ///   - ownMachine: The ID of this machine.
  ///   - elapsed: The time since the last check.
  /// - Returns: Whether this machine may use the directory.
  package mutating func check(_ record: MasterRecord?, from ownMachine: String, after elapsed: Duration)
    -> Verdict
  {
    // On one machine the lock is sufficient. A master that ends removes its address and its machine from the
    // record.
    guard let record, record.machine != ownMachine, !record.machine.isEmpty || !record.address.isEmpty else {
      return .isFree
    }
    guard let last else {
      self.last = record
      return .isUnclear
    }
    guard record == last else { return .isTaken }
    unchangedFor += elapsed
    return unchangedFor >= silence ? .isFree : .isUnclear
  }
}

/// The leader's claim on a directory that several machines can see. It must be renewed.
package final class MachineClaim: Sendable {
  package struct Timing: Sendable {
    /// The time without a change after which another machine may take the directory.
    package var silence: Duration
    /// The time for which a claim is valid after a renewal. It is shorter than `silence`, so that two masters
    /// never write at the same time.
    package var validity: Duration
    /// The time between two renewals. Each one waits for the file server, so they must be rare.
    package var interval: Duration

    package init(silence: Duration, validity: Duration, interval: Duration) {
      self.silence = silence
      self.validity = validity
      self.interval = interval
    }

    package static let usual = Timing(silence: .seconds(20), validity: .seconds(15), interval: .seconds(1))
  }

  private struct State {
    var renewed = ContinuousClock.now
    var isLost = false
  }

  let fileSystem: String
  private let timing: Timing
  private let state = Mutex(State())

  init(on fileSystem: String, _ timing: Timing) {
    self.fileSystem = fileSystem
    self.timing = timing
  }

  /// Waits until no master on another machine can use the directory.
  /// - Throws: `.locked` if one leads there.
  func awaitOthers(in directory: String) throws(JournalError) {
    var watch = MachineWatch(silence: timing.silence)
    while true {
      let record = try FileLease.sign(in: directory)
      switch watch.check(record, from: ThisMachine.id, after: timing.interval) {
      case .isFree: return state.withLock { $0.renewed = .now }
      case .isUnclear: settle()
      case .isTaken: throw .isShared(directory, on: fileSystem, by: record)
      }
    }
  }

  /// Waits long enough for others to write their records.
  func settle() {
    let (seconds, attoseconds) = timing.interval.components
    usleep(UInt32(seconds * 1_000_000 + attoseconds / 1_000_000_000_000))
  }

  var isHeld: Bool { state.withLock { !$0.isLost && ContinuousClock.now - $0.renewed < timing.validity } }
  var isDue: Bool { state.withLock { ContinuousClock.now - $0.renewed >= timing.interval } }

  /// Notes the result of a renewal.
  /// - Parameters:
  ///   - start: The time at which the old record was read.
  ///   - isOwn: Whether the old record belonged to this master. Otherwise the claim is lost.
  func renewed(at start: ContinuousClock.Instant, isOwn: Bool) {
    state.withLock { state in
      if isOwn { state.renewed = start } else { state.isLost = true }
    }
  }
}

/// The identity of this machine since its last start.
enum ThisMachine {
  static let id: String = {
    let bytes =
      (try? Descriptor(opening: "/proc/sys/kernel/random/boot_id", flags: O_RDONLY).read(64, at: 0)) ?? []
    return String(String(decoding: bytes, as: UTF8.self).filter(\.isHexDigit).prefix(16))
  }()

  static let name: String = {
    var name = [CChar](repeating: 0, count: 65)
    guard gethostname(&name, 64) == 0 else { return "" }
    return String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }()
}

extension JournalError {
  /// The error for a directory that a master on another machine uses. No standby is possible there.
  static func isShared(_ directory: String, on fileSystem: String, by holder: MasterRecord?) -> JournalError {
    let host = holder.map { $0.host.isEmpty ? "" : " on \($0.host)" } ?? ""
    let process = holder.map { "process \($0.process.pid)\(host)" } ?? "another master"
    return JournalError(
      .locked,
      "\(process) is the leader in \(directory), which is on a network file system (\(fileSystem)) "
        + "where locks aren't reliable",
      hint: "for several masters, use etcd: --store etcd://HOST:PORT"
    )
  }
}
