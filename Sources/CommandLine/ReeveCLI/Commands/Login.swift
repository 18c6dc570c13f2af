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
    guard let name, !ClusterAddress.isClusterName(name) else { return }
    throw UsageError(
      "invalid cluster name \(name.quoted)",
      hint: "use letters, digits and ._-, such as prod; the name \(ClusterAddress.localName) is reserved"
    )
  }

  @concurrent func perform() async throws -> Int32 {
    let login = try ClusterLogin(parsing: try read(), from: file == "-" ? "standard input" : file)
    let cluster = ClusterAddress(addresses: login.addresses, credentials: Credentials(login))
    _ = try await ClusterClient.with(cluster, outagePolicy: try connection.outagePolicy) {
      try await $0.racks()
    }
    let (store, name) = (LoginStore(), name ?? LoginStore.usualName(of: login))
    let hasLocal = DataDirectory.isHeld(ClusterAddress.dataDirectory())
    let previous = store.defaultName ?? (hasLocal ? ClusterAddress.localName : name)
    try store.store(login, as: name)
    try store.setDefault(name)
    let caller = UserToken(unverified: login.token)?.caller
    let (user, access) = (caller?.user ?? "", caller?.access.rawValue ?? "")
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
    var (text, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 4_096))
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
private func warnIfOverridden(_ name: String) {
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

struct RemoveLogin: Command {
  static let configuration = CommandConfiguration(
    commandName: "logout",
    abstract: "Remove the login for a remote cluster",
    discussion: """
      Examples:
        reeve logout       Remove the login for your default cluster
        reeve logout prod  Remove the login for the cluster prod

      Without a default cluster, commands use the cluster on this machine. Copies of the login stay valid until an \
      operator runs `reeve token revoke`.
      """
  )

  @Argument(help: "Name of the cluster (default: your default cluster)", completion: .clusters)
  var cluster: String?

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    let store = LoginStore()
    let name = cluster ?? store.defaultName
    if let name { try store.remove(name) }
    output.report(
      [Field("removed", .flag(name != nil)), Field("cluster", .word(name ?? ""))],
      line: name.map { "logged out of cluster \($0)" }
        ?? "nothing to remove: no remote cluster is the default"
    )
    return ExitStatus.done
  }
}

struct Clusters: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "clusters",
    abstract: "List your clusters, or choose the default",
    discussion: """
      Examples:
        reeve clusters           List your clusters
        reeve clusters use prod  Make prod the default
        reeve ps --cluster test  Use another cluster for one command

      The name `local` stands for the cluster on this machine. `reeve login` adds a cluster. You can also name \
      clusters in ~/.config/reeve/config.yaml:

        clusters:
          lab:
            address: 10.0.0.1:7070
            tokenFile: ~/lab/token
          test:
            data: ~/test-cluster
      """,
    subcommands: [ListClusters.self, UseCluster.self],
    defaultSubcommand: ListClusters.self
  )
}

struct ListClusters: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List your stored logins and configured clusters"
  )

  @OptionGroup var list: ListOptions

  @concurrent func perform() async throws -> Int32 {
    let store = LoginStore()
    let defaultName = store.defaultName
    var rows = [ClusterRow(name: ClusterAddress.localName, isDefault: defaultName == nil)]
    for name in store.names {
      var row = ClusterRow(name: name, isDefault: name == defaultName)
      do {
        let login = try store.login(named: name)
        let token = UserToken(unverified: login.token)
        (row.caller, row.addresses) = (token?.caller, login.addresses.map(\.description))
        row.expires =
          token.map { WallTime(microseconds: Int64(UInt32(clamping: $0.expires)) * 1_000_000) } ?? .none
      } catch {
        StandardError.notice(
          "the login of cluster \(name) is damaged",
          hint: "remove it with `reeve logout \(name)`"
        )
      }
      rows.append(row)
    }
    rows += try configuredRows(besides: store.names, default: defaultName)
    let output = ListOutput<ClusterRow>(list.format)
    output.page(rows)
    output.end()
    return ExitStatus.done
  }

  private func configuredRows(besides logins: [String], default defaultName: String?) throws -> [ClusterRow] {
    let configuration = try ClusterConfiguration()
    return configuration.clusters.compactMap { cluster in
      guard !logins.contains(cluster.name) else {
        StandardError.notice(
          "a stored login hides the cluster \(cluster.name) in \(configuration.path)",
          hint: "rename it there, or run `reeve logout \(cluster.name)`"
        )
        return nil
      }
      var row = ClusterRow(name: cluster.name, isDefault: cluster.name == defaultName)
      row.addresses = (cluster.address ?? "").split { $0 == "," || $0 == " " }.map(String.init)
      return row
    }
  }
}

struct UseCluster: Command {
  static let configuration = CommandConfiguration(
    commandName: "use",
    abstract: "Choose the cluster that commands use by default",
    discussion: """
      Examples:
        reeve clusters use prod   Use the cluster prod
        reeve clusters use local  Use the cluster on this machine
      """
  )

  @Argument(help: "Name of the cluster, from `reeve clusters`", completion: .clusters)
  var cluster: String

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try LoginStore().setDefault(cluster == ClusterAddress.localName ? nil : cluster)
    output.report([Field("cluster", .text(cluster))], line: "the default cluster is now \(cluster)")
    if !output.json { warnIfOverridden(cluster) }
    return ExitStatus.done
  }
}
