import ReeveRuntime
import Glibc
import Logging
import ReeveCloud
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveStorage

/// Finds the inputs of tasks in S3, and fetches them into the node's store.
struct ObjectFetcher: Sendable {
  let s3: S3Client
  let store: DataStore
  let log: Logger
  let post: @Sendable (AgentEvent) -> Void

  func find(_ inputs: [DataName], for attempt: AttemptID) {
    Task(name: "find objects") { post(.objectsFound(attempt, await search(inputs))) }
  }

  /// - Returns: the result for the core.
  @concurrent func fetch(_ item: DataItem) async -> AgentEvent {
    do { return .fetched(try await receive(item)) } catch {
      log.log(
        level: Task.isCancelled ? .debug : .warning,
        "data fetch failed",
        metadata: ["name": "\(item.name.url)", "reason": "\(error)"]
      )
      return .fetchFailed(item, from: item.name.url, "\(error)")
    }
  }

  @concurrent private func search(_ inputs: [DataName]) async -> ObjectSearchResult {
    var sizes: [DataName: Int64] = [:]
    for input in inputs {
      do {
        let objects = try await s3.objects(of: input)
        let files = objects.filter { !$0.isFolderMarker }
        if files.isEmpty { return .missing(Self.notFound(input)) }
        for object in files { sizes[try DataName(object, foundFor: input)] = object.size }
        guard max(objects.count, sizes.count) <= Limits.dataNames else {
          return .failed(
            "With \(input.url), the task has more than \(Limits.dataNames) inputs in S3. Use a longer prefix."
          )
        }
      } catch let error as Refusal {
        return .failed("The input \(input.url) can't be used: \(error.message).")
      } catch { return .failed("An input couldn't be fetched: \(error).") }
    }
    return .found(sizes)
  }

  private static func notFound(_ input: DataName) -> String {
    input.isPrefix
      ? "The input \(input.url) has no objects."
      : "The input \(input.url) doesn't exist. If it is a prefix, end it with a slash."
  }

  @concurrent private func receive(_ item: DataItem) async throws -> DataItem {
    let part = store.part(of: item)
    defer { unlink(part) }
    let object = try await s3.download(try S3Location(item.name.url), toFile: part)
    // Otherwise the cache would keep the new content under the old version.
    guard try DataName(object, foundFor: item.name) == item.name else {
      throw DataError(.damaged, "\(item.name.url) was replaced meanwhile")
    }
    return try store.keepCopy(at: part, as: item.name)
  }
}
