import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct InstallLogin: Command {
  static let configuration = CommandConfiguration(
    commandName: "login",
    abstract: "Store the login for a remote cluster, and use that cluster",
    discussion: """
      Examples:
        reeve login ada.login --name prod  Store the login as the cluster prod
        reeve ps                           List the jobs on prod

      An operator makes the file with `reeve token create`. This command checks it with the cluster, and copies it \
      to ~/.config/reeve/clusters. The cluster becomes your default. A stored login with the same name is replaced.
      """
  )

  @Argument(help: "Login file, or - for standard input", completion: .file())
  var file: String

  @Option(help: "Name for --cluster (default: the host of the master)")
  var name: String?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectTimeoutOption

  /// A login has about 1 KB. The limit protects against a wrong file.
  private static let bytesMax = 64 << 10

  func validate() throws {
    if let name, !ClusterAddress.isClusterName(name) {
      throw UsageError(
        "invalid cluster name \(name.quoted)",
        hint: "use letters, digits and ._-, such as prod; the name \(ClusterAddress.localName) is reserved"
      )
    }
  }

  @concurrent func perform() async throws -> Int32 {
    let login = try ClusterLogin(parsing: try read(), from: file == "-" ? "standard input" : file)
    var cluster = ClusterAddress(addresses: login.addresses, credentials: Credentials(login))
    cluster.directory = ClusterAddress.configurationDirectory()
    _ = try await ClusterClient.with(cluster, outagePolicy: try connection.outagePolicy) {
      try await $0.racks()
    }
    let store = LoginStore()
    let name = name ?? LoginStore.usualName(of: login)
    let hasLocal = DataDirectory.isHeld(ClusterAddress.dataDirectory())
    let previous = store.defaultName ?? (hasLocal ? ClusterAddress.localName : name)
    try store.store(login, as: name)
    try store.setDefault(name)
    let caller = UserToken(unverified: login.token)?.caller
    let user = caller?.user ?? ""
    let access = caller?.access.rawValue ?? ""
    output.report(
      [
        Field("user", .text(user)), Field("access", .text(access)),
        Field("addresses", .strings(login.addresses.map(\.description))),
        Field("file", .text(store.path(of: name))), Field("cluster", .text(name)),
      ],
      line: "logged in to cluster \(name) (\(login.addresses.list)) as \(user) with access level \(access)"
    )
    if !output.json, previous != name, StandardError.isTerminal {
      StandardOutput.flush()
      StandardError.notice(
        "the default cluster is now \(name)",
        hint: "go back with `reeve clusters use \(previous)`"
      )
    }
    if !output.json { warnIfOverridden(name) }
    return ExitStatus.done
  }

  private func read() throws -> String {
    let descriptor = file == "-" ? STDIN_FILENO : open(file, O_RDONLY | O_CLOEXEC)
    if descriptor < 0 {
      var error = UsageError.unreadable(file.quoted)
      if file.contains(":") {
        error.hint = "use a login file, not an address; an operator makes it with `reeve token create`"
      }
      throw error
    }
    var text = [UInt8]()
    var buffer = [UInt8](repeating: 0, count: 4_096)
    while text.count < Self.bytesMax {
      let count = Foundation.read(descriptor, &buffer, buffer.count)
      guard count >= 0 else { throw UsageError.unreadable(file.quoted) }
      if count == 0 { break }
      text += buffer[..<count]
    }
    return String(decoding: text, as: UTF8.self)
  }
}

/// Warns if variables lead commands to another cluster than the default.
func warnIfOverridden(_ name: String) {
  var overriding =
    ["REEVE_TOKEN_FILE", "REEVE_ADDRESS"] + (name == ClusterAddress.localName ? [] : ["REEVE_DATA"])
  if ClusterAddress.variable("REEVE_CLUSTER") != name { overriding.append("REEVE_CLUSTER") }
  overriding.removeAll { ClusterAddress.variable($0) == nil }
  guard !overriding.isEmpty else { return }
  StandardError.notice(
    "your environment overrides the default cluster",
    hint: "run `unset \(overriding.joined(separator: " "))`, or use --cluster \(name)"
  )
}
