import Glibc
import ReeveJobFile
package import ReeveModel

/// The clusters that a user has named in `~/.config/reeve/config.yaml`.
package struct ClusterConfiguration: Sendable {
  package struct NamedCluster: Sendable {
    package let name: String
    /// The addresses of the masters, comma-separated. `nil`: those of the login or the data directory.
    package fileprivate(set) var address: String?
    package fileprivate(set) var tokenFile: String?
    package fileprivate(set) var data: String?

    /// The variables that lead to this cluster. Only `REEVE_ADDRESS` of `environment` takes precedence.
    func variable(_ name: String, in environment: (String) -> String?) -> String? {
      switch name {
      case "REEVE_ADDRESS": environment(name) ?? address
      case "REEVE_TOKEN_FILE": tokenFile
      case "REEVE_DATA": data ?? tokenFile.map { String($0[..<($0.lastIndex(of: "/") ?? $0.endIndex)]) }
      default: nil
      }
    }
  }

  package let path: String
  /// In the order of the file. Empty if there is no file.
  package private(set) var clusters: [NamedCluster] = []

  /// Reads the user's file.
  /// - Throws: `invalid` with the line of a mistake, or if the file exists and can't be read.
  package init(environment: (String) -> String? = ClusterAddress.variable) throws(Refusal) {
    path = ClusterAddress.configurationDirectory(environment: environment) + "/config.yaml"
    let source = try Self.bytes(of: path)
    let home = environment("HOME") ?? ""
    do throws(Refusal) {
      let file = try YAMLParser.parseSettings(source)
      for (key, value) in try file.settings(in: 0) {
        guard file.string(key) == "clusters" else { throw file.unknownSetting(key, among: ["clusters"]) }
        for entry in try file.settings(in: value) {
          clusters.append(try Self.cluster(entry, in: file, home: home))
        }
      }
    } catch { throw Refusal(.invalid, "\(path), \(error.message)", hint: error.hint) }
  }

  package subscript(name: String) -> NamedCluster? { clusters.first { $0.name == name } }

  private static func cluster(_ entry: (key: Int, value: Int), in file: Document, home: String)
    throws(Refusal)
    -> NamedCluster
  {
    var cluster = NamedCluster(name: file.string(entry.key))
    guard ClusterAddress.isClusterName(cluster.name) else {
      let hint = "use letters, digits and ._-, such as prod; the name \(ClusterAddress.localName) is reserved"
      throw file.refusal(.invalid, at: entry.key, "invalid cluster name \(cluster.name.quoted)", hint: hint)
    }
    for (key, value) in try file.settings(in: entry.value) {
      switch file.string(key) {
      case "address":
        guard file.kind(value) == .string, !file.string(value).isEmpty else {
          throw file.invalid(
            "address",
            at: value,
            hint: "write HOST:PORT, or several of them comma-separated"
          )
        }
        cluster.address = file.string(value)
      case "tokenFile": cluster.tokenFile = try file.path(at: value, home: home)
      case "data": cluster.data = try file.path(at: value, home: home)
      default: throw file.unknownSetting(key, among: ["address", "data", "tokenFile"])
      }
    }
    guard (cluster.tokenFile == nil) != (cluster.data == nil) else {
      throw file.refusal(
        .invalid,
        at: entry.key,
        "cluster \(cluster.name.quoted) needs either tokenFile or data",
        hint: "set tokenFile to a login or a token, or data to the cluster's data directory"
      )
    }
    return cluster
  }

  private static func bytes(of path: String) throws(Refusal) -> [UInt8] {
    func unreadable() -> Refusal {
      Refusal(
        .invalid,
        "can't read \(path.quoted): \(String(cString: strerror(errno)))",
        hint: "check the file and its permissions"
      )
    }
    guard let file = fopen(path, "re") else {
      if errno == ENOENT || errno == ENOTDIR { return [] }
      throw unreadable()
    }
    defer { fclose(file) }
    var bytes = [UInt8]()
    var chunk = [UInt8](repeating: 0, count: 4_096)
    while case let count = fread(&chunk, 1, chunk.count, file), count > 0 { bytes += chunk[..<count] }
    guard ferror(file) == 0 else { throw unreadable() }
    return bytes
  }
}

extension Document {
  /// The members of an object, followed by the others that it merges with `<<`. An empty value has none.
  fileprivate func settings(in node: Int) throws(Refusal) -> [(key: Int, value: Int)] {
    guard kind(node) != .null else { return [] }
    guard kind(node) == .object else { throw invalid("settings", at: node, hint: "write `KEY: VALUE`") }
    var members = children(of: node).filter { string($0.key) != "<<" }
    guard let merged = member("<<", of: node) else { return members }
    var names = Set(members.map { string($0.key) })
    for source in kind(merged) == .array ? children(of: merged).map(\.value) : [merged] {
      members += try settings(in: source).filter { names.insert(string($0.key)).inserted }
    }
    return members
  }

  fileprivate func path(at node: Int, home: String) throws(Refusal) -> String {
    let text = written(node)
    if text.hasPrefix("~/") { return home + text.dropFirst() }
    guard text.hasPrefix("/") else { throw invalid("path", at: node, hint: "start it with / or ~/") }
    return text
  }

  fileprivate func invalid(_ subject: String, at node: Int, hint: String) -> Refusal {
    refusal(.invalid, at: node, "invalid \(subject) \(written(node).quoted)", hint: hint)
  }

  fileprivate func unknownSetting(_ key: Int, among validKeys: [String]) -> Refusal {
    let name = string(key)
    let hint =
      name == "default"
      ? "choose the default with `reeve clusters use NAME`"
      : suggestion(for: name, among: validKeys) ?? "use one of: \(validKeys.joined(separator: ", "))"
    return refusal(.invalid, at: key, "unknown key \(name.quoted)", hint: hint)
  }
}
