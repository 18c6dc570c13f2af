import ArgumentParser
import Glibc
import ReeveModel
import ReeveRuntime

/// The option for the rights of the other users of a master's machine.
struct LocalAccessOption: ParsableArguments {
  enum LocalAccess: String, CaseIterable, ExpressibleByArgument {
    case user
    case viewer
    case closed = "none"
  }

  @Option(
    help: ArgumentHelp(
      "Access level of the other users of this machine",
      discussion: "The default is user if root or a service runs the cluster, and otherwise none.",
      valueName: "level"
    )
  )
  var localAccess: LocalAccess?

  /// `nil`: other users get no login.
  var level: AccessLevel? {
    if let localAccess { return AccessLevel(rawValue: localAccess.rawValue) }
    // An ordinary user's agents would run the tasks of other users with that user's rights.
    return geteuid() == 0 || LoginSocket.isOfService ? .user : nil
  }

  /// The option for a master process.
  var arguments: [String] { localAccess.map { ["--local-access", $0.rawValue] } ?? [] }
}
