import Dispatch
import Logging
import ReeveCore
import ReeveModel
import ReeveRuntime

// Performs the core's effects on the archive.
extension MasterRuntime {
  /// The longest interval between two searches for expired jobs. Each also repeats failed writes.
  private static let archiveInterval = TimeSpan.seconds(10)

  /// Starts the look-ups of a turn. They don't wait for the journal, because submissions wait for them.
  func startLookUps(in effects: [MasterEffect]) {
    for case .lookUp(let number, let keys) in effects {
      lookUps.async { [self] in
        do throws(Refusal) {
          let (jobs, isComplete) = try archive.jobs(matching: keys)
          post(.lookedUp(number, .success(jobs), isComplete: isComplete))
        } catch { post(.lookedUp(number, .failure(error))) }
      }
    }
  }

  /// Stores jobs, and tells the core whether it may remove them.
  func store(_ rows: [ArchiveRow]) {
    archive.queue.async { [self] in
      post(.archived(isStored: changeArchive { try archive.store(rows, history: history) }))
    }
  }

  /// Applies a durable entry, if it removes a job or brings one back.
  func applyToArchive(_ entry: JournalEntry) {
    switch entry {
    case .jobsForgotten, .jobUnarchived:
      archive.queue.async { [self] in
        archive.enqueue(entry)
        changeArchive { try archive.write { _ in } }
      }
    default: break
    }
    switch entry {
    case .jobsForgotten, .jobsArchived: FreedMemory.trimSoon()
    default: break
    }
  }

  /// Waits until the archive has deleted or hidden the rows of forgotten jobs.
  func awaitArchive() async { await onThread { [archive] in archive.queue.sync {} } }

  /// Removes expired jobs until the process ends.
  func maintainArchive(keptFor time: TimeSpan) {
    Task.detached { [self] in
      repeat {
        archive.queue.async { [self] in _ = changeArchive { try archive.expire(after: time) } }
      } while (try? await Task.sleep(min(time, Self.archiveInterval))) != nil
    }
  }

  /// - Returns: `false` after an error, which is logged.
  @discardableResult func changeArchive(_ body: () throws -> Void) -> Bool {
    do { try body() } catch {
      log.error("archive not written, finished jobs stay in memory", metadata: ["reason": "\(error)"])
      return false
    }
    return true
  }
}
