import ArgumentParser
import Foundation
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct InstallLogin: Verb {
  static let configuration = CommandConfiguration(
    commandName: "login",
    abstract: "Use a cluster on another machine",
    discussion: """
      An operator makes the file with `reeve token create`. This command checks it with the cluster, and \
      copies it to ~/.config/reeve/login. All commands then use this cluster, until `reeve logout`.
      """
  )

  @Argument(help: "The login, or - for standard input", completion: .file())
  var file: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  /// A login has about 1 KB. The limit protects against a wrong file.
  private static let bytesMax = 64 << 10

  @concurrent func perform() async throws -> Int32 {
    let login = try ClusterLogin(parsing: try read(), from: file == "-" ? "standard input" : file)
    let cluster = ClusterAddress(addresses: login.addresses, credentials: Credentials(login))
    _ = try await ReeveClient.with(cluster, outagePolicy: try connection.outagePolicy) {
      try await $0.racks()
    }
    let path = ClusterAddress.loginFile()
    try makeDirectory(URL(filePath: path).deletingLastPathComponent().path)
    try writeWhole(login.text, to: path)
    let caller = UserToken(unverified: login.token)?.caller
    let (user, access) = (caller?.user ?? "", caller?.access.rawValue ?? "")
    output.report(
      [
        Field("user", .text(user)), Field("access", .text(access)),
        Field("addresses", .strings(login.addresses.map(\.description))), Field("file", .text(path)),
      ],
      line: "logged in to \(login.addresses.list) as \(user) with the access level \(access)"
    )
    let overriding = ["REEVE_TOKEN_FILE", "REEVE_DATA", "REEVE_ADDRESS"].filter {
      ClusterAddress.variable($0) != nil
    }
    if !overriding.isEmpty, !output.json {
      StandardError.write(
        "reeve: your environment overrides this login\nhint: run `unset \(overriding.joined(separator: " "))`\n"
      )
    }
    return ExitStatus.done
  }

  private func read() throws -> String {
    let descriptor = file == "-" ? STDIN_FILENO : open(file, O_RDONLY | O_CLOEXEC)
    var (text, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 4_096))
    while text.count < Self.bytesMax {
      let count = descriptor < 0 ? -1 : Foundation.read(descriptor, &buffer, buffer.count)
      guard count >= 0 else {
        throw UsageError("\(file.quoted) can't be read: \(String(cString: strerror(errno))). Check the path.")
      }
      if count == 0 { break }
      text += buffer[..<count]
    }
    return String(decoding: text, as: UTF8.self)
  }
}

struct RemoveLogin: Verb {
  static let configuration = CommandConfiguration(
    commandName: "logout",
    abstract: "Remove the login that `reeve login` has installed",
    discussion: "Copies of the login stay valid. An operator can revoke them with `reeve token revoke`."
  )

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    let path = ClusterAddress.loginFile()
    let isRemoved = unlink(path) == 0
    guard isRemoved || errno == ENOENT else {
      throw UsageError("\(path.quoted) can't be removed: \(String(cString: strerror(errno))).")
    }
    output.report(
      [Field("removed", .flag(isRemoved))],
      line: isRemoved ? "logged out" : "no login is installed"
    )
    return ExitStatus.done
  }
}
