import Glibc
package import ReeveModel
package import ReeveRuntime

/// The addresses of a cluster's masters, and the user's credentials for it.
package struct ClusterAddress: Sendable {
  /// Tried in order. Never empty.
  package var addresses: [Address]
  package var credentials: Credentials
  /// The next step if none of the addresses answers.
  private(set) var advice = "check that the cluster is running"
  /// Keeps the addresses that clients learn from the leader. `nil`: they aren't stored.
  package var directory: String?

  package init(addresses: [Address], credentials: Credentials) {
    precondition(!addresses.isEmpty, "a cluster without an address")
    self.addresses = addresses
    self.credentials = credentials
  }

  /// Creates the address for an operator that has the cluster's token.
  package init(addresses: [Address], token: Token) {
    self.init(addresses: addresses, credentials: Credentials(operatorWith: token))
  }

  /// Finds the cluster of this user. The first of these sources counts:
  ///
  /// 1. `REEVE_TOKEN_FILE`, with a login or the cluster's token.
  /// 2. The stored login or the configured cluster that `REEVE_CLUSTER` names, unless the name is `local`.
  /// 3. Inside a task, the login socket of its node.
  /// 4. The default cluster, unless `REEVE_DATA` or `REEVE_CLUSTER` is set.
  /// 5. The data directory: its token, or else its login socket.
  /// 6. The login socket of the system's service, if no cluster is up in the default data directory.
  ///
  /// `REEVE_ADDRESS` replaces the addresses of each source.
  /// - Throws: `unavailable` if no cluster is found, `denied` if the user gets no credentials.
  package static func find(
    environment: (String) -> String? = ClusterAddress.variable
  ) throws(Refusal) -> ClusterAddress {
    if let path = environment("REEVE_TOKEN_FILE") { return try read(file: path, environment) }
    let clusterName = environment("REEVE_CLUSTER")
    if let clusterName, clusterName != localName { return try find(named: clusterName, environment) }
    if let path = environment("REEVE_LOGIN_SOCKET") { return try read(socket: path, environment) }
    let data = dataDirectory(environment: environment)
    if environment("REEVE_DATA") == nil {
      let installed = loginFile(environment: environment)
      if clusterName == nil, exists(installed) { return try read(file: installed, environment) }
      if clusterName == nil, let name = defaultName(environment: environment) {
        return try find(named: name, environment)
      }
      let service = "\(LoginSocket.serviceDirectory)/\(LoginSocket.name)"
      if !exists("\(data)/address"), exists(service) { return try read(socket: service, environment) }
    }
    guard access("\(data)/token", R_OK) != 0 else { return try read(file: "\(data)/token", environment) }
    // In a closed directory, the socket's error says what to do.
    if exists("\(data)/\(LoginSocket.name)") || errno == EACCES && environment("REEVE_DATA") != nil {
      return try read(socket: "\(data)/\(LoginSocket.name)", environment)
    }
    // A missing cluster is reported before a missing token.
    _ = try findMasters(environment: environment)
    return try read(file: "\(data)/token", environment)
  }

  /// Uses the stored login with a name, or else the cluster in the configuration file.
  private static func find(named name: String, _ environment: (String) -> String?) throws(Refusal)
    -> ClusterAddress
  {
    if !exists("\(clustersDirectory(environment: environment))/\(name)"),
      let configured = try ClusterConfiguration(environment: environment)[name]
    {
      let advice = "start the cluster \(name), or correct it in ~/.config/reeve/config.yaml"
      do throws(Refusal) {
        var cluster = try find { configured.variable($0, in: environment) }
        cluster.advice = advice
        cluster.directory = configurationDirectory(environment: environment)
        return cluster
      } catch {
        // The file takes the place of the variables.
        guard error.hint.contains("REEVE_") else { throw error }
        throw Refusal(error.code, field: error.field, error.message, hint: advice)
      }
    }
    return try read(file: try loginFile(of: name, environment: environment), environment)
  }

  /// The name in the link to the default cluster. For a configured cluster, the link's target doesn't exist.
  /// - Returns: `nil` if commands use the cluster on this machine.
  package static func defaultName(environment: (String) -> String? = ClusterAddress.variable) -> String? {
    var target = [CChar](repeating: 0, count: Int(PATH_MAX))
    let count = readlink(loginFile(environment: environment), &target, target.count)
    guard count > 0 else { return nil }
    let path = String(decoding: target[..<count].map(UInt8.init(bitPattern:)), as: UTF8.self)
    return path.split(separator: "/").last.map(String.init)
  }

  private static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

  private static func read(file: String, _ environment: (String) -> String?) throws(Refusal) -> ClusterAddress
  {
    let text = try Token.readSecret(file)
    if ClusterLogin.isLogin(text) {
      let login = try ClusterLogin(parsing: text, from: file)
      let advice =
        "start the cluster, or replace the login in \(file); `reeve logout` removes an installed login"
      var cluster = try ClusterAddress(login, Credentials(login), advice: advice, environment)
      cluster.directory = configurationDirectory(environment: environment)
      return cluster
    }
    guard UserToken(unverified: text) == nil else {
      throw Refusal(
        .denied,
        field: "token",
        "\"\(file)\" contains only the token of a login",
        hint: "use the whole output of `reeve token create`"
      )
    }
    let (addresses, advice) = try findMasters(environment: environment)
    var cluster = ClusterAddress(addresses: addresses, token: Token(text: text))
    cluster.directory = configurationDirectory(environment: environment)
    cluster.advice = advice
    return cluster
  }

  private static func read(socket: String, _ environment: (String) -> String?) throws(Refusal)
    -> ClusterAddress
  {
    let login = try LoginSocket.request(at: socket)
    let credentials = Credentials(login) { try? LoginSocket.request(at: socket).token }
    return try ClusterAddress(login, credentials, advice: "check that the cluster is running", environment)
  }

  private init(
    _ login: ClusterLogin,
    _ credentials: Credentials,
    advice: String,
    _ environment: (String) -> String?
  ) throws(Refusal) {
    let isNamed = environment("REEVE_ADDRESS") != nil
    (addresses, self.advice) =
      isNamed ? try Self.findMasters(environment: environment) : (login.addresses, advice)
    self.credentials = credentials
  }

  /// The name that stands for the cluster on this machine.
  package static let localName = "local"

  /// Whether a login can be stored under this name.
  package static func isClusterName(_ name: String) -> Bool {
    (1...64).contains(name.utf8.count) && name != localName && name.first != "." && name.first != "-"
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
  }

  /// The directory in which `reeve login` stores a file for each cluster.
  package static func clustersDirectory(environment: (String) -> String? = ClusterAddress.variable) -> String
  {
    configurationDirectory(environment: environment) + "/clusters"
  }

  /// The file with the login of a named cluster.
  /// - Throws: `notFound` if no login is stored under this name.
  package static func loginFile(
    of name: String,
    environment: (String) -> String? = ClusterAddress.variable
  ) throws(Refusal) -> String {
    let path = "\(clustersDirectory(environment: environment))/\(name)"
    guard isClusterName(name), exists(path) else {
      throw Refusal(
        .notFound,
        "cluster \(name.quoted) not found",
        hint: "list your clusters with `reeve clusters`"
      )
    }
    return path
  }

  /// The login of the default cluster, usually a link into `clustersDirectory`.
  package static func loginFile(environment: (String) -> String? = ClusterAddress.variable) -> String {
    configurationDirectory(environment: environment) + "/login"
  }

  /// The directory with the user's logins and settings.
  package static func configurationDirectory(environment: (String) -> String? = ClusterAddress.variable)
    -> String
  {
    "\(environment("XDG_CONFIG_HOME") ?? "\(environment("HOME") ?? "")/.config")/reeve"
  }

  /// Finds the addresses in `REEVE_ADDRESS` or the data directory, with the next step if none of them answers.
  package static func findMasters(
    environment: (String) -> String? = ClusterAddress.variable
  ) throws(Refusal) -> (addresses: [Address], advice: String) {
    if let addressText = environment("REEVE_ADDRESS") {
      return (
        try [Address](parsing: addressText, field: "REEVE_ADDRESS"),
        "start the cluster, or correct REEVE_ADDRESS"
      )
    }
    let data = dataDirectory(environment: environment)
    return (
      try readAddress("\(data)/address"),
      "start the cluster in \(data) again with `reeve up` or `reeve server`, or set REEVE_ADDRESS"
    )
  }

  /// Returns `$REEVE_TOKEN_FILE`, or else `token` in the user's data directory.
  package static func tokenFile(environment: (String) -> String? = ClusterAddress.variable) -> String {
    environment("REEVE_TOKEN_FILE") ?? "\(dataDirectory(environment: environment))/token"
  }

  /// Returns `$REEVE_DATA`, or else `reeve` in the directory where the user's programs keep their state.
  package static func dataDirectory(environment: (String) -> String? = ClusterAddress.variable) -> String {
    if let data = environment("REEVE_DATA") { return data }
    if let state = environment("XDG_STATE_HOME") { return "\(state)/reeve" }
    return "\(environment("HOME") ?? "")/.local/state/reeve"
  }

  /// Returns an environment variable of this process. `nil`: unset or empty.
  package static func variable(_ name: String) -> String? {
    guard let value = getenv(name), value.pointee != 0 else { return nil }
    return String(cString: value)
  }

  private static func readAddress(_ path: String) throws(Refusal) -> [Address] {
    guard let file = fopen(path, "re") else {
      throw Refusal(
        .unavailable,
        "no cluster found: \"\(path)\" doesn't exist",
        hint: "start one with `reeve up`, or set REEVE_ADDRESS and REEVE_TOKEN_FILE"
      )
    }
    defer { fclose(file) }
    var bytes = [UInt8](repeating: 0, count: 4_096)
    let count = fread(&bytes, 1, bytes.count, file)
    let text = String(decoding: bytes[..<count].filter { $0 > 0x20 }, as: UTF8.self)
    return try [Address](parsing: text, field: path)
  }
}
