import ArgumentParser
import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

struct Secrets: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "secret",
    abstract: "Store passwords and API keys for your tasks",
    discussion: """
      Examples:
        reeve secret set API_KEY                  Ask for the value, and store it
        reeve run --secret API_KEY -- ./fetch.sh  Give it to a task as a variable
      """,
    subcommands: [ListSecrets.self, SetSecret.self, RemoveSecret.self],
    defaultSubcommand: ListSecrets.self
  )
}

struct ListSecrets: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List your secrets without their values"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let response = try await connection.with { client in
      try await client.call { try await $0.jobs.listSecrets(.init(), options: $0.options) }
    }
    let output = ListOutput<SecretRow>(list.format)
    output.page(response.secrets.map { SecretRow($0) })
    output.end()
    return ExitStatus.done
  }
}

struct SetSecret: Command {
  static let configuration = CommandConfiguration(
    commandName: "set",
    abstract: "Store a secret, or replace its value",
    discussion: """
      Examples:
        reeve secret set API_KEY            Ask for the value
        reeve secret set API_KEY < key.txt  Read it from a file

      The value comes from standard input, so it stays out of your shell's history.
      If it is a single line, its line break is removed.
      """
  )

  @Argument(help: "Name of the secret, and of the variable in tasks")
  var name: String

  /// The parser's own error would print a value that follows the name.
  @Argument(help: .private)
  var misplacedValues: [String] = []

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  /// A terminal silently drops the rest of a longer line.
  private static let typedBytesMax = 4_095

  @concurrent func perform() async throws -> Int32 {
    try EncryptedSecret.validate(name: misplacedValues.isEmpty ? name : "\(name)=", field: "")
    let value = try readValue()
    try EncryptedSecret.validate(value: value, field: "")
    let request = Reeve_Api_V1_SetSecretRequest.with {
      $0.name = name
      $0.value = String(decoding: value, as: UTF8.self)
    }
    let secret = try await connection.change { try await $0.jobs.setSecret(request, options: $0.options) }
    output.report(SecretRow(secret).fields, line: "secret \(name) set")
    return ExitStatus.done
  }

  private func readValue() throws -> [UInt8] {
    guard isatty(STDIN_FILENO) == 0 else {
      guard let typed = getpass("Value of \(name) (one line): ") else { return [] }
      guard strlen(typed) < Self.typedBytesMax else {
        throw UsageError(
          "the value is too long for a terminal",
          hint: "run `reeve secret set \(name) < FILE`"
        )
      }
      return Array(UnsafeRawBufferPointer(start: typed, count: strlen(typed)))
    }
    let bytes = try StandardInput.read("-")
    // Keys with several lines need their last line break.
    guard bytes.firstIndex(of: UInt8(ascii: "\n")) == bytes.count - 1 else { return bytes }
    return bytes.dropLast(bytes.dropLast().last == UInt8(ascii: "\r") ? 2 : 1)
  }
}

struct RemoveSecret: Command {
  static let configuration = CommandConfiguration(
    commandName: "remove",
    abstract: "Remove a secret",
    discussion: """
      Example:
        reeve secret remove API_KEY

      Running tasks keep the value. Pending tasks that need it fail at their start.
      """
  )

  @Argument(help: "Name of the secret")
  var name: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_DeleteSecretRequest.with { $0.name = name }
    let secret = try await connection.change {
      try await $0.jobs.deleteSecret(request, options: $0.options)
    }
    output.report(SecretRow(secret).fields, line: "secret \(name) removed")
    return ExitStatus.done
  }
}
