import Foundation
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// Scans a shared directory until the agent exits. The rack scheduler gets the index, and the master the inventory.
final class DataSetScanner: Sendable {
  /// Returns whether the master has stored an inventory. It blocks meanwhile.
  typealias Recorder = @Sendable (DataSetInventory) -> Bool

  private struct State {
    /// The last scan that the master knows, and its start.
    var recorded: (index: DataSetIndex, start: ContinuousClock.Instant)?
    /// `nil`: the first scan hasn't ended.
    var scanTime: Duration?
  }

  /// The last scan, and a number that is equal on nodes with equal files.
  let index = LatestValue<(index: DataSetIndex, digest: UInt64, lacksChecksums: Bool)>()
  private let directory: SharedDirectory
  private let state = Mutex(State())
  private let requests = MonotonicSemaphore()
  private let creation = ContinuousClock.now

  /// A master can lack an inventory after a restore, or after the node was forgotten.
  private static let resendInterval = Duration.seconds(60)
  /// Limits the journal's growth by a data set that changes all the time. Only a request reports a change earlier.
  private static let recordedBytesPerSecond = 1 << 10
  /// Tasks wait only for scans that are faster than this, and at most twice as long.
  private static let quickScan = Duration.seconds(1)

  init(_ directory: SharedDirectory) { self.directory = directory }

  /// Starts the scans, and computes checksums while the node is idle.
  func start(
    isIdle: @escaping @Sendable () -> Bool,
    post: @escaping @Sendable (AgentEvent) -> Void,
    record: @escaping Recorder
  ) {
    Thread.detachNewThread { [self] in scanForever(post, record) }
    // Large files have their own thread, so that small ones don't wait for them.
    for sizes in [0..<NodeDataSet.smallBytes, NodeDataSet.smallBytes..<Int64.max] {
      Thread.detachNewThread { [self] in
        // On Linux, this affects only the thread.
        _ = nice(19)
        while true {
          if index.value?.lacksChecksums == true, isIdle() {
            directory.hashFiles(sized: sizes) { while !isIdle() { sleep(1) } }
          }
          sleep(UInt32(clamping: interval))
        }
      }
    }
  }

  /// The seconds between scans. They take a hundredth of the time, or up to a tenth to keep this at 10 seconds.
  private var interval: Int64 {
    let time = state.withLock { $0.scanTime } ?? .zero
    return max(.seconds(1), min(time * 99, .seconds(10)), time * 9).components.seconds
  }

  /// Waits until the master knows these files, if the data set is small. It then misses them if the node fails.
  func awaitRecord(of files: [SharedFile]) async {
    let (index, scanTime) = state.withLock { ($0.recorded?.index, $0.scanTime ?? .now - creation) }
    guard scanTime < Self.quickScan,
      files.contains(where: { $0.problem.isEmpty && index?.has($0, in: directory.set) != true })
    else { return }
    await awaitScan()
  }

  /// Scans now, and sends the inventory even if it hasn't changed. Waits only for a quick scan.
  func awaitScan() async {
    let start = ContinuousClock.now
    requests.signal()
    while state.withLock({ $0.recorded?.start ?? creation }) < start, .now < start + Self.quickScan * 2 {
      guard (try? await Task.sleep(for: .milliseconds(5))) != nil else { return }
    }
  }

  private func scanForever(_ post: (AgentEvent) -> Void, _ record: Recorder) {
    var sent = (inventory: DataSetInventory(), time: creation - Self.resendInterval)
    var isRequested = false
    while true {
      let start = ContinuousClock.now
      let (index, inventory) = scan(post)
      state.withLock { $0.scanTime = .now - start }
      let changeDelay = Duration.seconds(inventory.storedBytes / Self.recordedBytesPerSecond)
      let delay = inventory == sent.inventory ? Self.resendInterval : changeDelay
      if isRequested || .now >= sent.time + delay, record(inventory) {
        sent = (inventory, .now)
        state.withLock { $0.recorded = (index, start) }
      }
      isRequested = requests.wait(for: .seconds(interval))
      while requests.wait(for: .zero) { isRequested = true }
    }
  }

  private func scan(_ post: (AgentEvent) -> Void) -> (DataSetIndex, DataSetInventory) {
    let earlier = index.value?.index
    let (pages, inventory) = directory.scan(after: earlier?.pages ?? [])
    let new = DataSetIndex(pages)
    // Without an index, tasks can still read the files.
    if new != earlier, new.pages.allSatisfy({ $0.entries.count <= DataSetPage.entriesMax }) {
      var digest: UInt64 = 0
      var lacksChecksums: Bool = false
      for page in new.pages {
        for entry in page.entries where entry.kind != .directory {
          var mixer = SeededRandom(entry.key ^ UInt64(entry.bytes) ^ UInt64(entry.content) << 32)
          digest = digest &+ mixer.next()
          lacksChecksums = lacksChecksums || entry.content == 0
        }
      }
      index.value = (new, digest, lacksChecksums)
      post(.dataSetScanned(directory.set, new))
    }
    return (new, inventory)
  }
}
