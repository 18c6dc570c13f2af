import ArgumentParser
import ReeveModel

/// The option for the rights of the other users of a master's machine.
struct LocalAccessOption: ParsableArguments {
  enum Choice: String, CaseIterable, ExpressibleByArgument {
    case user
    case viewer
    case closed = "none"
  }

  @Option(
    help: ArgumentHelp(
      "Access of other users of this machine (default: user, but none for `reeve up` without root)",
      valueName: "level"
    )
  )
  var localAccess: Choice?

  /// `nil`: other users get no login.
  func level(default usual: AccessLevel?) -> AccessLevel? {
    guard let localAccess else { return usual }
    return AccessLevel(rawValue: localAccess.rawValue)
  }

  /// The option for a master process.
  func arguments(default usual: AccessLevel?) -> [String] {
    ["--local-access", level(default: usual)?.rawValue ?? Choice.closed.rawValue]
  }
}
