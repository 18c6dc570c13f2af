import Foundation
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// The options of `reeve up` that describe its cluster. A start without any uses those of the last start.
struct StartOptions: Codable {
  let words: [String]
  /// The working directory, at which relative paths start.
  private let directory: String

  /// These apply to one start, or are remembered in another way. The store's address may contain a password.
  private static let otherOptions = ["--data", "--address", "--store"]
  private static let otherFlags = ["--detach", "-d", "--in-background", "--exit-with-parent"]

  /// The options of this process.
  init() {
    var words: [String] = []
    var rest = CommandLine.arguments.dropFirst(2)
    while let word = rest.popFirst() {
      if Self.otherOptions.contains(word) { rest = rest.dropFirst() }
      if !(Self.otherOptions + Self.otherFlags).contains(Self.name(in: word)) { words.append(word) }
    }
    self.words = words
    directory = FileManager.default.currentDirectoryPath
  }

  /// The options with which a stopped cluster was last ready. `nil`: it had none, or is running.
  /// - Throws: If other users can change the file, because options can name programs.
  init?(lastIn data: String) throws {
    try FileTrust.check(Self.file(in: data))
    guard !DataDirectory.isHeld(data), let bytes = FileManager.default.contents(atPath: Self.file(in: data)),
      let last = try? JSONDecoder().decode(Self.self, from: bytes), !last.words.isEmpty
    else { return nil }
    self = last
  }

  private static func file(in data: String) -> String { "\(data)/options.last" }
  private static func name(in word: String) -> String { String(word.prefix { $0 != "=" }) }
  private var text: String { words.map(\.shellWord).joined(separator: " ") }

  /// The names of the options. Those with pairs include the key, as in `--resource gpu`, because each is a setting.
  private var settings: [String] {
    zip(words, words.dropFirst() + [""]).filter { $0.0.hasPrefix("--") }.map { word, next in
      let name = Self.name(in: word)
      let value = word == name ? next : String(word.dropFirst(name.count + 1))
      return value.contains("=") && !value.hasPrefix("-") ? "\(name) \(Self.name(in: value))" : name
    }
  }

  /// Says that these options apply again, and enters their directory.
  /// - Throws: If the directory is gone, because a relative path would then name another file.
  func restore() throws(UsageError) {
    guard chdir(directory) == 0 else {
      throw UsageError(
        "can't enter \(directory.quoted), where the cluster was last started",
        hint: "repeat its options: \(text)"
      )
    }
    StandardError.notice("using the options of the last start: \(text)")
  }

  /// Names the options of the last start that these lack.
  func reportOmissions(since last: StartOptions) {
    let settings = settings
    let lastSettings = last.settings
    // Some options can be repeated.
    let omitted = Set(lastSettings).filter { name in
      settings.count { $0 == name } < lastSettings.count { $0 == name }
    }.sorted()
    guard !omitted.isEmpty else { return }
    StandardError.notice(
      "this start drops \(omitted.joined(separator: ", "))",
      hint: "the last start had: \(last.text)"
    )
  }

  /// A failure is only reported, because a cluster with a full disk must still start.
  func save(in data: String) {
    do {
      let text = String(decoding: try JSONEncoder().encode(self), as: UTF8.self)
      try writeWhole(text, to: Self.file(in: data))
    } catch { StandardError.notice("can't remember the options", hint: "repeat them at the next start") }
  }
}
