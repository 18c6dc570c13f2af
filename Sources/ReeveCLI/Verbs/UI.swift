import ArgumentParser
import Foundation
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct UI: Verb {
  static let configuration = CommandConfiguration(
    commandName: "ui",
    abstract: "Open the web page of the cluster, and print its link",
    discussion: "You can use the link once, within ten minutes. Your browser then stays logged in for a week."
  )

  @Flag(name: .customLong("print"), help: "Only print the link")
  var onlyPrints = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  private static let minutes: Int64 = 10

  @concurrent func perform() async throws -> Int32 {
    let cluster = try await connection.cluster()
    let masters = try await connection.with { try await $0.masters() }
    guard let leader = masters.first, !leader.http.isEmpty else {
      throw Refusal(.unavailable, "The master does not say where it speaks HTTP: it is of an older version.")
    }
    var address = try Address(parsing: leader.http)
    // A master that listens on all interfaces is reached at the host that this client uses.
    if address.isAnywhere { address.host = cluster.addresses[0].host }
    let end = BootClock().now().wall.microseconds / 1_000_000 + 60 * Self.minutes
    let pass = try Token.read(ClusterAddress.tokenFile()).pass(
      for: .login,
      until: end,
      nonce: .random(in: 0 ... .max)
    )
    let link = "http://\(address)/login?code=\(pass)"
    output.report([Field("link", .text(link)), Field("api", .text("http://\(address)/api/v1"))], line: link)
    if !onlyPrints { try await open(link) }
    return ExitStatus.done
  }

  /// Opens the link in a browser. Without a desktop, the user must do that.
  private func open(_ link: String) async throws {
    guard ["DISPLAY", "WAYLAND_DISPLAY"].contains(where: { ClusterAddress.variable($0) != nil }) else {
      return
    }
    // The link is passed in a file. Other users could read it in the arguments, and log in first.
    let page = FileManager.default.temporaryDirectory.appending(path: "reeve-\(UUID()).html").path
    let text = "<!doctype html><meta http-equiv=\"refresh\" content=\"0; url=\(link)\">"
    let isWritten = FileManager.default.createFile(
      atPath: page,
      contents: Data(text.utf8),
      attributes: [.posixPermissions: 0o600]
    )
    guard isWritten else { return }
    defer { try? FileManager.default.removeItem(atPath: page) }
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments = ["xdg-open", page]
    process.standardOutput = FileHandle.nullDevice
    process.standardError = FileHandle.nullDevice
    try? process.run()
    // The browser needs a moment to read the file.
    try await Task.sleep(for: .seconds(3))
  }
}
