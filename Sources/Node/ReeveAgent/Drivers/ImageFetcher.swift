import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Lets drivers fetch and remove images, each on its own thread, and keeps the table of images on disk.
final class ImageFetcher: Sendable {
  private let caller: DriverCaller
  private let monitor: DriverMonitor
  /// A fetch fails after this time without output.
  private let timeout: TimeSpan
  private let runningFetches = LockedDictionary<ImageKey, DriverCall>()
  private let writer = DispatchQueue(label: "reeve.images")
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  init(
    _ caller: DriverCaller,
    _ monitor: DriverMonitor,
    timeout: TimeSpan,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    self.caller = caller
    self.monitor = monitor
    self.timeout = timeout
    self.log = log
    self.post = post
  }

  /// The images that an earlier agent has noted.
  var stored: [CachedImage] {
    let text = (try? String(contentsOfFile: caller.files.imageTable, encoding: .utf8)) ?? ""
    return text.split(separator: "\n").compactMap(CachedImage.init(line:))
  }

  func perform(_ effect: DriverEffect) {
    switch effect {
    case .fetch(let key, let user, let pull): fetch(key, for: user, pull)
    case .stopFetch(let key): runningFetches[key]?.stop()
    case .remove(let key): Thread.detachNewThread { [self] in post(.driver(remove(key))) }
    case .store(let images): writer.async { [self] in store(images) }
    }
  }

  /// Waits until the table is on disk.
  func flush() { writer.sync {} }

  private func fetch(_ key: ImageKey, for user: String, _ pull: PullPolicy) {
    guard let program = caller.program(key.driver) else {
      preconditionFailure("unknown driver \(key.driver)")
    }
    do {
      let account = try caller.accounts.account(of: user)
      let silenceTimeout = DriverCall.Timeout.silence(.microseconds(timeout.microseconds))
      let call = try caller.prepare(program, ["fetch", key.name], for: account, pull: pull, silenceTimeout)
      runningFetches.insert(call, for: key)
      Thread.detachNewThread { [self] in
        let reply = call.run()
        runningFetches.remove(key)
        guard !reply.hasSucceeded else {
          return post(.driver(.fetched(key, FetchedImage(parsing: reply.output))))
        }
        post(.driver(.fetchFailed(key, .imageMissing, message(of: reply, key, program))))
        if reply.ending != .stopped { monitor.checkSoon(key.driver) }
      }
    } catch { post(.driver(.fetchFailed(key, .couldNotStart, "\(error)"))) }
  }

  private func message(of reply: DriverCall.Reply, _ key: ImageKey, _ program: DriverProgram) -> String {
    let start = "The driver \(key.driver.quoted) couldn't fetch the image \(key.name.quoted)"
    guard reply.ending != .late else {
      return "\(start): it printed nothing for \(Quantity.text(timeout)). Check that the node can reach the "
        + "registry, or raise --fetch-timeout of its agent."
    }
    let problem = "\(start): \(reply.problem(limit: timeout))."
    // The lines of built-in drivers contain the next step.
    guard !program.isBuiltIn || reply.lastLine == nil else { return problem }
    return "\(problem) Check the name of the image, and that the node can reach it."
  }

  private func remove(_ key: ImageKey) -> DriverEvent {
    guard let program = caller.program(key.driver) else { return .removalFailed(key) }
    var metadata: Logger.Metadata = ["driver": "\(key.driver)", "image": "\(key.name)"]
    do {
      let account = program.usesEngine ? nil : try caller.accounts.account(of: key.owner)
      // Deleting the files of a large image takes as long as unpacking them.
      let silenceTimeout = DriverCall.Timeout.silence(.microseconds(timeout.microseconds))
      let reply = try caller.prepare(program, ["remove", key.name], for: account, silenceTimeout).run()
      if reply.hasSucceeded { log.info("image removed", metadata: metadata) }
      if reply.hasSucceeded || reply.isUnsupported { return .removed(key) }
      metadata["reason"] = "\(reply.problem(limit: timeout))"
    } catch { metadata["reason"] = "\(error)" }
    log.warning("image not removed", metadata: metadata)
    return .removalFailed(key)
  }

  private func store(_ images: [CachedImage]) {
    do { try writeWhole(images.map { $0.line + "\n" }.joined(), to: caller.files.imageTable) } catch {
      log.warning("table of images not written", metadata: ["reason": "\(error)"])
    }
  }
}
