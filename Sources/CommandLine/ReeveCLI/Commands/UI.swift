import ArgumentParser
import Foundation
import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct UI: Command {
  static let configuration = CommandConfiguration(
    commandName: "ui",
    abstract: "Open the web page of the cluster, and print its link",
    discussion: """
      Examples:
        reeve ui          Open the page in your browser
        reeve ui --print  Print the link, such as in an SSH session

      You can use the link once, within ten minutes. Your browser stays logged in for a week, or until \
      your token expires.
      """
  )

  @Flag(name: .customLong("print"), help: "Only print the link")
  var onlyPrints = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let cluster = try await connection.cluster()
    let page = try await connection.with { client in
      try await client.call { try await $0.cluster.createLoginLink(.init(), options: $0.options) }
    }
    var address = try Address(parsing: page.address)
    // A master that listens on all interfaces is reached at the host that this client uses.
    if address.isAnywhere { address.host = cluster.addresses[0].host }
    let base = "\(page.https ? "https" : "http")://\(address)"
    let link = "\(base)/login?code=\(page.code)"
    output.report([Field("link", .text(link)), Field("api", .text("\(base)/v1"))], line: link)
    if address.isLoopback, let master = cluster.addresses.first, !master.isLoopback, !master.isAnywhere,
      master.localHost() != master.host, !ErrorReport.wantsJSON(CommandLine.arguments)
    {
      StandardError.write(
        "hint: if the master is another machine, open a tunnel first: "
          + "ssh -L \(address.port):\(address) \(master.host)\n"
      )
    }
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
