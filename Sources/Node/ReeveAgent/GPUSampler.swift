import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// Measures the GPUs of all attempts with one call of `nvidia-smi`. It has its own thread, because that can hang.
final class GPUSampler: Sendable {
  private struct Samples {
    var count = 0
    var loadMillis = 0
    var peakMebibytes: UInt32 = 0

    var mean: GPUUse { GPUUse(loadMillis: loadMillis / count, peakMebibytes: peakMebibytes) }
  }

  private let command: ShellCommand
  private let running: LockedDictionary<AttemptID, AttemptMetadata>
  private let samples = Mutex<[AttemptID: Samples]>([:])

  private static let query =
    "--query-gpu=index,uuid,utilization.gpu,memory.used --format=csv,noheader,nounits"
  /// Without the persistence daemon, each call loads the driver, which takes about a second for each GPU.
  private static let timeout = Duration.seconds(20)

  /// Starts to measure. Fails if the node has no GPUs, or no program that it can trust.
  init?(_ options: AgentOptions, _ running: LockedDictionary<AttemptID, AttemptMetadata>, log: Logger) {
    guard !options.membership.units.gpuIDs.isEmpty, let program = Executable.find("nvidia-smi")
    else { return nil }
    do throws(Refusal) { try FileTrust.check(program: program, field: "") } catch {
      log.warning("load of GPUs not measured", metadata: ["reason": "\(error.message)"])
      return nil
    }
    command = ShellCommand("exec \(program.shellWord) \(Self.query)", environment: [:], timeout: Self.timeout)
    self.running = running
    Thread.detachNewThread { [self] in
      var hasWarned = false
      while true {
        usleep(useconds_t(UsageHistory.interval.microseconds))
        guard !measure(), !hasWarned else { continue }
        log.warning("load of GPUs not measured", metadata: ["reason": "\(program) gave no figures"])
        hasWarned = true
      }
    }
  }

  /// Kills a call that hangs.
  func close() { command.close() }

  /// `nil`: the attempt has no sample.
  subscript(attempt: AttemptID) -> GPUUse? { samples.withLock { $0[attempt]?.mean } }

  /// Removes and returns the use of an attempt that has ended.
  func takeUse(of attempt: AttemptID) -> GPUUse? {
    samples.withLock { $0.removeValue(forKey: attempt)?.mean }
  }

  /// - Returns: `false` if the program has failed.
  private func measure() -> Bool {
    let attempts = running.all.filter { $0.value.pid != nil && !$0.value.units.gpuIDs.isEmpty }
    guard !attempts.isEmpty else { return true }
    // If one GPU is broken, the program fails, but still lists the others.
    guard case .ended(_, let output) = command.run() else { return false }
    let devices = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isNewline).compactMap(
      Self.parse
    )
    samples.withLock { samples in
      for (attempt, tag) in attempts where running[attempt] != nil {
        let parts = tag.units.gpuIDs.map { id in
          devices.first { $0.index == id || $0.uuid.hasPrefix(id) }?.use
        }
        guard let use = GPUUse(combining: parts) else { continue }
        var sum = samples[attempt] ?? Samples()
        sum.count = sum.count + 1
        sum.loadMillis = sum.loadMillis + Int(use.loadMillis)
        sum.peakMebibytes = max(sum.peakMebibytes, use.peakMebibytes)
        samples[attempt] = sum
      }
    }
    return !devices.isEmpty
  }

  /// `nil`: the line is a message, or has `[N/A]` for a figure.
  private static func parse(_ line: Substring) -> (index: String, uuid: String, use: GPUUse)? {
    let fields = line.split { $0 == "," || $0 == " " }.map { String($0) }
    guard fields.count == 4, let percent = UInt8(fields[2]), let memory = UInt32(fields[3]) else {
      return nil
    }
    return (fields[0], fields[1], GPUUse(loadMillis: 10 * Int(percent), peakMebibytes: memory))
  }
}
