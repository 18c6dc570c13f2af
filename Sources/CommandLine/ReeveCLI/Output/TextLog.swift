import Logging
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Writes log events to standard error for people: the time, the level, the event, and then `key=value`.
struct TextLog: LogHandler {
  let label: String
  var logLevel = Logger.Level.info
  var metadata: Logger.Metadata = [:]
  var metadataProvider: Logger.MetadataProvider?

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    guard let details = details(of: event) else { return }
    let line = LogLine.text(
      at: BootClock().now().wall,
      level: event.level.rawValue,
      role: label,
      event: "\(event.message)",
      details: details
    )
    // Each line is a single write, because several threads log at the same time.
    StandardError.write(line + "\n")
  }
}

extension LogHandler {
  /// The details of an event, sorted by key. `nil`: the event is routine news of a library.
  func details(of event: LogEvent) -> [(key: String, value: String)]? {
    guard event.level > .info || event.source.hasPrefix("Reeve") else { return nil }
    let mergedMetadata = metadata.merging(metadataProvider?.get() ?? [:]) { $1 }.merging(
      event.metadata ?? [:]
    ) { $1 }
    return mergedMetadata.sorted { $0.key < $1.key }.map { ($0.key, "\($0.value)") }
  }
}
