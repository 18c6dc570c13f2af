import Glibc
package import ReeveModel

/// The clusters that a user has named in `~/.config/reeve/config.yaml`.
///
/// The file uses only the block style of YAML, because the libraries for Python and C read it without a YAML parser.
package struct ClusterConfiguration: Sendable {
  package struct NamedCluster: Sendable {
    package let name: String
    /// The addresses of the masters, comma-separated. `nil`: those of the login or the data directory.
    package fileprivate(set) var address: String?
    fileprivate var tokenFile: String?
    fileprivate var data: String?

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

  private static let keys = ["address", "data", "tokenFile"]

  /// Reads the user's file.
  /// - Throws: `invalid` with the line of a mistake, or if the file exists and can't be read.
  package init(environment: (String) -> String? = ClusterAddress.variable) throws(Refusal) {
    path = ClusterAddress.loginFile(environment: environment).dropLast("login".count) + "config.yaml"
    // The indentation of the names. `nil`: the line `clusters:` hasn't come yet. 0: no name has come yet.
    var nameDepth: Int?
    for (index, whole) in try Self.lines(of: path).enumerated() {
      let line = whole.prefix(upTo: whole.firstRange(of: " #")?.lowerBound ?? whole.endIndex)
      guard line.first != "#", !line.allSatisfy(\.isWhitespace) else { continue }
      do throws(Refusal) { try read(line, nameDepth: &nameDepth, home: environment("HOME") ?? "") } catch {
        throw Refusal(.invalid, "\(path), line \(index + 1): \(error.message)", hint: error.hint)
      }
    }
    if let cluster = clusters.first(where: { ($0.tokenFile == nil) == ($0.data == nil) }) {
      throw Refusal(
        .invalid,
        "\(path): cluster \(cluster.name.quoted) needs either tokenFile or data",
        hint: "set tokenFile to a login or a token, or data to the cluster's data directory"
      )
    }
  }

  package subscript(name: String) -> NamedCluster? { clusters.first { $0.name == name } }

  private mutating func read(_ line: Substring, nameDepth: inout Int?, home: String) throws(Refusal) {
    let depth = line.prefix { $0 == " " }.count
    let parts = line.dropFirst(depth).split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let (key, value) = (String(parts[0]), Self.unquoted(parts.count == 2 ? parts[1] : ""))
    if depth == 0, key == "clusters", parts.count == 2, value.isEmpty, nameDepth == nil {
      nameDepth = 0
    } else if let known = nameDepth, depth > 0, known == 0 || depth == known, parts.count == 2, value.isEmpty
    {
      guard ClusterAddress.isClusterName(key), self[key] == nil else {
        throw Refusal(
          .invalid,
          "invalid or repeated cluster name \(key.quoted)",
          hint: "use letters, digits and ._-, such as prod; the name \(ClusterAddress.localName) is reserved"
        )
      }
      nameDepth = depth
      clusters.append(NamedCluster(name: key))
    } else if let known = nameDepth, known > 0, depth > known, !value.isEmpty {
      try set(key, to: value.hasPrefix("~/") ? home + value.dropFirst() : value)
    } else {
      throw Refusal(
        .invalid,
        "unexpected line \(String(line.dropFirst(depth)).quoted)",
        hint: key == "default"
          ? "choose the default with `reeve clusters use NAME`"
          : "write `clusters:`, then `NAME:` and lines with `KEY: VALUE`, each level indented with more spaces"
      )
    }
  }

  /// Sets a key of the last cluster.
  private mutating func set(_ key: String, to value: String) throws(Refusal) {
    let last = clusters.count - 1
    let previous: String?
    switch key {
    case "address": (previous, clusters[last].address) = (clusters[last].address, value)
    case "tokenFile": (previous, clusters[last].tokenFile) = (clusters[last].tokenFile, value)
    case "data": (previous, clusters[last].data) = (clusters[last].data, value)
    default:
      let hint = suggestion(for: key, among: Self.keys) ?? "use one of: \(Self.keys.joined(separator: ", "))"
      throw Refusal(.invalid, "unknown key \(key.quoted)", hint: hint)
    }
    guard previous == nil else { throw Refusal(.invalid, "\(key) is repeated", hint: "set it once") }
    guard key == "address" || value.hasPrefix("/") else {
      throw Refusal(.invalid, "invalid path \(value.quoted)", hint: "start it with / or ~/")
    }
  }

  private static func unquoted(_ text: Substring) -> String {
    var text = text.drop(while: \.isWhitespace)
    while text.last?.isWhitespace == true { text.removeLast() }
    let isQuoted = text.count >= 2 && text.first == text.last && (text.first == "\"" || text.first == "'")
    return String(isQuoted ? text.dropFirst().dropLast() : text)
  }

  private static func lines(of path: String) throws(Refusal) -> [Substring] {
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
    var (bytes, chunk) = ([UInt8](), [UInt8](repeating: 0, count: 4_096))
    while case let count = fread(&chunk, 1, chunk.count, file), count > 0 { bytes += chunk[..<count] }
    guard ferror(file) == 0 else { throw unreadable() }
    return String(decoding: bytes, as: UTF8.self).split(
      omittingEmptySubsequences: false,
      whereSeparator: \.isNewline
    )
  }
}
