import ArgumentParser
import Logging
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Writes log events to standard error, as one JSON object per line.
struct JSONLog: LogHandler {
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
    let extraFields = details.map { Field($0.key, .text($0.value)) }
    let fields = [
      Field("time", .time(BootClock().now().wall)), Field("level", .text(event.level.rawValue)),
      Field("role", .text(label)), Field("event", .text("\(event.message)")),
    ]
    // Each line is a single write, because several threads log at the same time.
    StandardError.write(JSON.line(.object(fields + extraFields)) + "\n")
  }
}

/// The option for the log format.
struct LogOption: ParsableArguments {
  enum Encoding: String, ExpressibleByArgument, CaseIterable {
    case text, json
  }

  @Option(help: ArgumentHelp("Format of the log, with one event per line", valueName: "format"))
  var logFormat = Encoding.text

  /// Installs the log handler. Call this before anything is logged.
  func begin() {
    switch logFormat {
    case .text: LoggingSystem.bootstrap { TextLog(label: $0) }
    case .json: LoggingSystem.bootstrap { JSONLog(label: $0) }
    }
  }

  /// The options for another process of this program.
  var arguments: [String] { logFormat == .text ? [] : ["--log-format", logFormat.rawValue] }
}
