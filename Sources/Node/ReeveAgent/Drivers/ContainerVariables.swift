import ReeveModel
import ReeveNode

/// Wraps the variables of a command in settings for its driver, so that none of them can affect the driver.
struct ContainerVariables {
  private enum Treatment {
    /// The container gets this value, even if its image has another one.
    case set(String)
    /// A value of the image takes precedence.
    case setAsDefault
    case drop
  }

  /// The variables for which the agent only has defaults.
  private static let defaultNames: Set<String> = [
    "PATH", "LANG", "TZ", "USER", "LOGNAME", "PYTHONUNBUFFERED",
  ]

  /// The names of the variables and secrets that the task itself sets.
  private let explicitNames: Set<String>
  /// The submitter's variables, as `NAME=value`.
  private let inherited: Set<String>
  private let hasImage: Bool
  private let mounts: [ContainerMount]
  /// The absolute path of the attempt's temporary directory.
  private let temporary: String
  /// The directory with the agent's sockets that containers mount.
  private let sockets: String

  init(
    of template: TaskTemplate,
    hasImage: Bool,
    mounts: [ContainerMount],
    temporary: String,
    sockets: String
  ) {
    explicitNames = Set(template.environment.map(\.name) + template.secrets)
    inherited = Set(template.inheritedEnvironment.map { "\($0.name)=\($0.value)" })
    self.hasImage = hasImage
    self.mounts = mounts
    self.temporary = temporary
    self.sockets = sockets
  }

  /// The settings `VARIABLES`, `DEFAULTS` and `SET_NAME` for variables of the form `NAME=value`.
  func settings(from environment: [String]) throws(Refusal) -> [String: String] {
    var settings = [String: String]()
    var names = [String]()
    var defaults = [String]()
    let missing = ["HOME=", "TMPDIR="].filter { start in !environment.contains { $0.hasPrefix(start) } }
    for variable in environment + missing {
      let name = String(variable.variableName)
      switch try treatment(of: name, value: variable.variableValue) {
      case .drop: continue
      case .set(let value): settings["SET_\(name)"] = value
      case .setAsDefault:
        settings["SET_\(name)"] = variable.variableValue
        defaults.append(name)
      }
      names.append(name)
    }
    if settings["SET_HOME"] == temporaryHome {
      let mark = GeneratedVariables.mark(of: "HOME", value: temporaryHome)
      settings["SET_\(GeneratedVariables.listName)"]? += " \(mark)"
    }
    settings["VARIABLES"] = names.joined(separator: " ")
    settings["DEFAULTS"] = defaults.joined(separator: " ")
    return settings
  }

  private func treatment(of name: String, value: String) throws(Refusal) -> Treatment {
    guard Self.canPass(name) else {
      if explicitNames.contains(name) {
        throw Refusal(
          .invalid,
          "a container can't get the variable \(name.quoted)",
          hint: "use letters, digits and '_', and don't start with REEVE_DRIVER_"
        )
      }
      return .drop
    }
    if name == "REEVE_SOCKET" { return .set(TaskSocket.path(in: sockets)) }
    if name == "REEVE_LOGIN_SOCKET" { return .set(TaskLogins.path(in: sockets)) }
    if explicitNames.contains(name) { return .set(value) }
    if name == "HOME" { return .set(isWritableAtSamePath(value) ? value : temporaryHome) }
    if name == "TMPDIR" { return .set(tmpDirectory) }
    // These describe the attempt, even if the submitter happens to have the same value.
    if name == "PWD" || name.hasPrefix("REEVE_") || name.hasSuffix("_VISIBLE_DEVICES") { return .set(value) }
    let variable = "\(name)=\(value)"
    // The agent has set the variable for this attempt.
    guard Self.defaultNames.contains(name) || inherited.contains(variable) else { return .set(value) }
    // Unlike Python's other variables, this one suits each installation.
    if name == "PYTHONUNBUFFERED" { return .setAsDefault }
    let describesMachine = TaskTemplate.machinePrefixes.contains(where: variable.hasPrefix)
    return hasImage && describesMachine ? .drop : .setAsDefault
  }

  /// Drivers may be shell scripts, which lose variables with unusual names.
  private static func canPass(_ name: String) -> Bool {
    name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
      && !name.hasPrefix("REEVE_DRIVER_")
  }

  private func isWritableAtSamePath(_ directory: String) -> Bool {
    guard let mount = mounts.mount(containing: directory) else { return false }
    return !mount.isReadOnly && mount.source == mount.target
  }

  private var temporaryHome: String { "\(temporary)/home" }

  /// The path in the container of the attempt's own `tmp`.
  private var tmpDirectory: String {
    let onNode = "\(temporary)/tmp"
    return hasImage && mounts.pathOnNode(of: "/tmp") == onNode ? "/tmp" : onNode
  }
}
