import Foundation
import GRPCCore
import Logging
import ReeveCloud
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveStorage
import ReeveWire

// Lets idle machines copy their files, and removes expired files from the object storage.
extension MasterRuntime {
  /// An agent answers after five seconds, even if its copy to the object storage continues.
  private static let saveTimeout = Duration.seconds(60)
  /// The longest interval between two searches for expired files.
  private static let expiryInterval = TimeSpan.seconds(3_600)
  /// Uploads belong to no job. They stay for this time after they were stored, and while tasks need them.
  private static let uploadRetention = TimeSpan.seconds(30 * 86_400)
  /// The maximum number of jobs per question to the core.
  private static let jobsMax = 5_000

  /// Starts the call, and posts exactly one answer later.
  func saveFiles(_ saveRequest: FileSaveRequest) {
    var request = Reeve_V1_SaveFilesRequest()
    request.keeper = saveRequest.keeper ?? ""
    var options = callOptions
    if let storage {
      request.storage = storage.location.description
      options.timeout = Self.saveTimeout
    }
    Task.detached { [self, request, options] in
      var problem: String?
      do {
        let reply = try await nodes.call(saveRequest.name) {
          try await $0.saveFiles(request, options: options)
        }
        if !reply.problem.isEmpty { problem = reply.problem }
      } catch { problem = (error as? RPCError)?.message ?? "\(error)" }
      if let problem {
        storage?.nodeProblems.insert(problem, for: saveRequest.name)
      } else {
        storage?.nodeProblems.remove(saveRequest.name)
        log.info("files of idle node copied", metadata: ["node": "\(saveRequest.name)"])
      }
      post(.filesSaved(saveRequest, problem: problem))
    }
  }

  /// Warns if the last leader with this data directory had another storage, and notes the present one.
  func compareStorage(in data: String) {
    let path = "\(data)/storage"
    let url = storage?.location.description ?? ""
    let last = (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    guard last != url else { return }
    if !last.isEmpty {
      log.warning(
        "object storage changed, earlier files not readable",
        metadata: ["earlier": "--storage \(last)"]
      )
    }
    if !url.isEmpty { try? writeWhole(url, to: path) }
  }

  /// Checks the object storage and removes its expired files, until the process ends.
  func maintainStorage(keptFor time: TimeSpan) {
    guard let storage else { return }
    Task.detached { [log] in await storage.keepChecked(log: log) }
    Task.detached { await self.removeExpiredFiles(from: storage, keptFor: time) }
  }

  /// Removes files by the same rule as agents.
  @concurrent private func removeExpiredFiles(from storage: ClusterStorage, keptFor time: TimeSpan) async {
    let interval = min(Self.expiryInterval, .microseconds(time.microseconds / 2))
    repeat {
      do {
        let jobs = try await storage.files.jobs().filter { (try? $0.validate(field: "")) != nil }
        for start in stride(from: 0, to: jobs.count, by: Self.jobsMax) {
          try await removeExpired(Array(jobs[start...].prefix(Self.jobsMax)), from: storage)
        }
      } catch { log.info("file cleanup postponed", metadata: ["reason": "\(error)"]) }
    } while (try? await Task.sleep(interval)) != nil
  }

  private func removeExpired(_ jobs: [JobID], from storage: ClusterStorage) async throws {
    // Each job is checked again, because users may retry it while others are deleted.
    for job in await jobsWithUnneededFiles(among: jobs).jobs {
      let (jobs, unknownJobs) = await jobsWithUnneededFiles(among: [job])
      guard !jobs.isEmpty else { continue }
      if unknownJobs.contains(job) {
        guard let storedAt = try await storage.files.lastChange(of: job),
          WallTime.machine.microseconds - storedAt.microseconds > Self.uploadRetention.microseconds
        else { continue }
      }
      try await storage.delete(job)
      log.info("expired files removed from object storage", metadata: ["job": "\(job)"])
    }
  }

  /// The jobs that don't need their files, and those among them that the core doesn't know.
  private func jobsWithUnneededFiles(among jobs: [JobID]) async -> (jobs: [JobID], unknown: [JobID]) {
    guard case .fileNeeds(let needs) = await answer(.fileNeeds(jobs, withInputs: true)) else {
      return ([], [])
    }
    let neededJobs = Set(needs.unfinished + needs.recent + needs.inputs)
    return (jobs.filter { !neededJobs.contains($0) }, needs.unknown)
  }
}
