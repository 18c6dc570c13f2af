import Foundation
import ReeveClient
import ReeveModel
import ReeveRuntime

/// The named clusters of this user.
///
/// Each one is a login file in `~/.config/reeve/clusters`. `~/.config/reeve/login` links to the default. The
/// default can also be a cluster of `ClusterConfiguration`.
struct LoginStore {
  private let link = ClusterAddress.loginFile()
  private let directory = ClusterAddress.clustersDirectory()

  /// The name of a cluster if the user chooses none: the host of its first master.
  static func usualName(of login: ClusterLogin) -> String {
    let host = login.addresses[0].host
    return ClusterAddress.isClusterName(host) ? host : "cluster"
  }

  /// The names of all clusters, sorted.
  var names: [String] {
    let fileNames = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    return fileNames.filter(ClusterAddress.isClusterName).sorted()
  }

  /// `nil`: commands use the cluster on this machine.
  var defaultName: String? { ClusterAddress.defaultName() }

  func path(of name: String) -> String { "\(directory)/\(name)" }

  func login(named name: String) throws -> ClusterLogin {
    try Self.read(try ClusterAddress.loginFile(of: name))
  }

  /// Stores a login in place of any other with this name.
  func store(_ login: ClusterLogin, as name: String) throws {
    try Self.checkNotConfigured(name, hint: "choose another name with --name")
    try makeDirectory(directory)
    // Names never start with a dot, so the temporary files can't replace another login.
    try writeWhole(login.text, to: path(of: ".\(name)"))
    guard rename(path(of: ".\(name)"), path(of: name)) == 0 else { throw Self.unchangeable(path(of: name)) }
  }

  /// Makes a stored or configured cluster the default. `nil`: the cluster on this machine.
  func setDefault(_ name: String?) throws {
    guard let name else {
      guard unlink(link) == 0 || errno == ENOENT else { throw Self.unchangeable(link) }
      return
    }
    if try names.contains(name) || ClusterConfiguration()[name] == nil {
      _ = try ClusterAddress.loginFile(of: name)
    }
    // Other commands must never find the link missing, or they would use another cluster.
    let temporary = "\(link).\(getpid())"
    guard symlink("clusters/\(name)", temporary) == 0, rename(temporary, link) == 0 else {
      throw Self.unchangeable(link)
    }
  }

  func remove(_ name: String) throws {
    if !names.contains(name) { try Self.checkNotConfigured(name, hint: "remove it from that file") }
    let isDefault = defaultName == name
    // The file of the default may be missing, if it was deleted by hand.
    let path = isDefault ? path(of: name) : try ClusterAddress.loginFile(of: name)
    guard unlink(path) == 0 || errno == ENOENT else { throw Self.unchangeable(path) }
    if isDefault { try setDefault(nil) }
  }

  private static func checkNotConfigured(_ name: String, hint: String) throws {
    let configuration = try ClusterConfiguration()
    if configuration[name] != nil {
      throw UsageError("cluster \(name.quoted) is defined in \(configuration.path)", hint: hint)
    }
  }

  private static func read(_ path: String) throws -> ClusterLogin {
    try ClusterLogin(parsing: String(decoding: try readFile(path), as: UTF8.self), from: path)
  }

  private static func unchangeable(_ path: String) -> UsageError {
    UsageError(
      "can't change \"\(path)\": \(String(cString: strerror(errno)))",
      hint: "check the permissions of its directory"
    )
  }
}
