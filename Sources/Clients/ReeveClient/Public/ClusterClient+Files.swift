import Foundation
public import ReeveAPI
import ReeveModel

/// The result of `ClusterClient.download`.
public struct Download: Hashable, Sendable {
  /// The number of files and links that were copied.
  public let copied: Int
  /// The number of files and links that you had already.
  public let unchanged: Int
  /// The reason for each path that was left out: a pipe, a device, or a link that leads out of the sandbox.
  public let omitted: [String: String]
}

extension ClusterClient {
  /// Sends the files of a directory by the rules of `reeve submit --upload`. Unchanged parts are skipped.
  /// - Parameters:
  ///   - directory: Its path. `.gitignore` and `.reeveignore` exclude files.
  ///   - jobFile: The text of a job file to leave out. `nil`: none.
  ///   - onWarning: Learns of files that can't arrive intact, such as pipes. `nil`: warnings go to standard error.
  /// - Returns: The value for `uploads` of a task or of a job's defaults.
  /// - Throws: `invalid` if the directory is unreadable or empty, contains your home directory, or has more than
  ///   100 MiB or 100,000 files. `unavailable` if no node can store the files.
  @concurrent public func upload(
    _ directory: String,
    jobFile: String? = nil,
    onWarning: (@Sendable (String) -> Void)? = nil
  ) async throws -> [String] {
    do {
      let source = try UploadDirectory(directory, option: "upload")
      let (archives, warnings) = try source.pack(jobFile: jobFile.map { Array($0.utf8) })
      report(warnings, to: onWarning)
      for archive in archives { try await connection.upload(archive) }
      return archives.map { "\($0.checksum)#\($0.digest ?? $0.checksum)" }
    } catch { throw converted(error) }
  }

  /// Without `onWarning`, the warnings go to standard error.
  package func report(_ warnings: [String], to onWarning: (@Sendable (String) -> Void)?) {
    for warning in warnings {
      if let onWarning {
        onWarning(warning)
      } else {
        try? FileHandle.standardError.write(contentsOf: Data("reeve: \(warning)\n".utf8))
      }
    }
  }

  /// Lists the files that the latest attempt of a task has written to its sandbox, like `reeve ls`.
  /// - Parameters:
  ///   - task: The ID of one task.
  ///   - job: The ID of its job.
  ///   - path: A file, a directory or a pattern in the sandbox. Empty: all files.
  /// - Returns: The files, each directory before its content.
  /// - Throws: `conflict` if the task hasn't started yet, `not-found` if the task, its sandbox or the path doesn't
  ///   exist, and `unavailable` if its node doesn't answer.
  @concurrent public func files(of task: String, in job: String, path: String = "") async throws
    -> [Reeve_Api_V1_TaskFile]
  {
    let sandbox = AttemptSandbox(job: job, task: task, attempt: "")
    do { return try await connection.listFiles(in: sandbox, path: path).files } catch {
      throw converted(error)
    }
  }

  /// Copies files from the sandbox of a task, like `reeve get`. Each file appears when it is complete.
  /// - Parameters:
  ///   - task: The ID of one task.
  ///   - job: The ID of its job.
  ///   - directory: The directory to copy to. It is created if necessary.
  ///   - path: A file, a directory or a pattern in the sandbox. Empty: all files.
  ///   - overwrite: Whether to replace files that differ. Files that you have already are always kept.
  /// - Returns: The numbers of files, and the paths that were left out.
  /// - Throws: The errors of `files(of:in:path:)`. `conflict` if a file is in the way, and `invalid` if one can't be
  ///   written. `unavailable` if the node can't read a file, after the others were copied.
  @discardableResult
  @concurrent public func download(
    _ task: String,
    in job: String,
    to directory: String,
    path: String = "",
    overwrite: Bool = false
  ) async throws -> Download {
    do {
      guard !directory.isEmpty else {
        throw Refusal(
          .invalid,
          field: "to",
          "the directory has no name",
          hint: "name one, such as \"results\""
        )
      }
      var sandbox = AttemptSandbox(job: job, task: task, attempt: "")
      let list = try await connection.listFiles(in: sandbox, path: path)
      sandbox.attempt = list.attemptID
      let hint = "set overwrite, or choose another directory"
      let target = try TargetDirectory(
        directory,
        for: list.files.map { TaskFile($0) },
        of: sandbox,
        overwrites: overwrite,
        conflictHint: hint
      )
      try await connection.copy(sandbox, to: target, outagePolicy: outagePolicy)
      let omitted = target.result.unreadable + target.plan.omitted
      if let file = omitted.first(where: \.isFailure) {
        let hint = "the readable files were copied, so try again or choose a path"
        throw Refusal(.unavailable, "can't read \(file.path.quoted): \(file.reason)", hint: hint)
      }
      let reasons = Dictionary(omitted.map { ($0.path, $0.reason) }) { first, _ in first }
      return Download(copied: target.result.count, unchanged: target.result.unchanged, omitted: reasons)
    } catch let error as UnwritableFile {
      throw ClusterError(
        Refusal(.invalid, field: "to", error.message, hint: "fix that, or choose another directory")
      )
    } catch { throw converted(error) }
  }
}
