import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

struct Channels: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "channels",
    abstract: "Send messages about jobs and nodes by mail or to a chat",
    discussion: """
      Examples:
        reeve channels set mail --mail example.org  Allow mail to this domain
        reeve channels test mail                    Send yourself a test message
        reeve submit --notify failed -- ./job.sh    Get a message if the job fails
      """,
    subcommands: [
      ListChannels.self, SetChannel.self, RemoveChannel.self, TestChannel.self, ListMessages.self,
    ],
    defaultSubcommand: ListChannels.self
  )
}

struct ListChannels: Command {
  static let configuration = CommandConfiguration(commandName: "list", abstract: "List the channels")

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let response = try await connection.with { client in
      try await client.call { try await $0.jobs.listChannels(.init(), options: $0.options) }
    }
    let output = ListOutput<ChannelRow>(list.format)
    output.page(response.channels.map { ChannelRow($0) })
    output.end()
    return ExitStatus.done
  }
}

struct SetChannel: Command {
  static let configuration = CommandConfiguration(
    commandName: "set",
    abstract: "Add a channel, or change the given settings",
    discussion: """
      Examples:
        reeve channels set mail --mail example.org
        reeve channels set ops --webhook - --subscribe failed,node-lost < url.txt

      Events: failed (all jobs), node-lost, node-unhealthy, node-drained, new-leader.
      The value none clears --subscribe, --to, --from or --page-url.
      """
  )

  @Argument(help: "Name of the channel")
  var name: String

  @Option(help: ArgumentHelp("Use sendmail for these domains. The first has the users", valueName: "domains"))
  var mail: [String] = []

  @Option(help: ArgumentHelp("Post JSON to this URL. With -, read it from standard input", valueName: "url"))
  var webhook: String?

  @Option(help: ArgumentHelp("Also send these events of the whole cluster", valueName: "events"))
  var subscribe: [String] = []

  @Option(help: ArgumentHelp("Mail the subscribed events to these addresses", valueName: "addresses"))
  var to: [String] = []

  @Option(help: ArgumentHelp("Sender of mail (default: reeve in the first domain)", valueName: "address"))
  var from: String?

  @Option(help: ArgumentHelp("Messages per hour for each user (default: 60)", valueName: "n"))
  var rateLimit: Int32?

  @Option(help: ArgumentHelp("Start of links (default: the leader's web page)", valueName: "url"))
  var pageUrl: String?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    if let rateLimit, !MessageChannel.rateLimits.contains(rateLimit) {
      let hint = "use 1 to \(MessageChannel.rateLimits.upperBound)"
      throw UsageError("--rate-limit \(rateLimit) is out of range", hint: hint)
    }
    var resets: [String] = []
    func values(_ words: [String?], _ field: String) -> [String] {
      guard words == ["none"] || words == [""] else { return words.compactMap { $0 } }
      resets.append(field)
      return []
    }
    let words = values(subscribe, "subscriptions")
    let events = try MessageEvent.parse(words, among: MessageEvent.ofSubscriptions, field: "--subscribe")
    var url = webhook == "-" ? String(decoding: try StandardInput.read("-"), as: UTF8.self) : webhook
    if url?.last?.isNewline == true { url?.removeLast() }
    guard url != "" else { throw UsageError("--webhook is empty", hint: "give the URL of the webhook") }
    let request = Reeve_Api_V1_SetChannelRequest.with {
      $0.name = name
      $0.mailDomains = mail.splitAtCommas
      $0.webhookURL = url ?? ""
      $0.sender = values([from], "sender").joined()
      $0.pageURL = values([pageUrl], "page_url").joined()
      $0.recipients = values(to, "recipients").splitAtCommas
      $0.subscriptions = events.map { Reeve_Api_V1_MessageEvent($0) }
      $0.rateLimit = rateLimit ?? 0
      $0.resetFields = resets
    }
    let fields = [
      "mail_domains": "--mail", "webhook_url": "--webhook", "recipients": "--to", "sender": "--from",
      "page_url": "--page-url",
    ]
    let channel = try await connection.change(fields: fields) {
      try await $0.jobs.setChannel(request, options: $0.options)
    }
    output.report(ChannelRow(channel).fields, line: "channel \(name) set")
    return ExitStatus.done
  }
}

struct RemoveChannel: Command {
  static let configuration = CommandConfiguration(
    commandName: "remove",
    abstract: "Remove a channel, and let its pending messages fail",
    discussion: "Example:\n  reeve channels remove ops"
  )

  @Argument(help: "Name of the channel")
  var name: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_DeleteChannelRequest.with { $0.name = name }
    let response = try await connection.change {
      try await $0.jobs.deleteChannel(request, options: $0.options)
    }
    let fields = [Field("name", .text(name)), Field("pending", .integer(Int(response.pendingCount)))]
    output.report(fields, line: "channel \(name) removed")
    return ExitStatus.done
  }
}

struct TestChannel: Command {
  static let configuration = CommandConfiguration(
    commandName: "test",
    abstract: "Send a test message, and wait for the result",
    discussion: "Example:\n  reeve channels test mail --to ada@example.org"
  )

  @Argument(help: "Name of the channel")
  var name: String

  @Option(help: ArgumentHelp("Send mail to these addresses (default: yours)", valueName: "addresses"))
  var to: [String] = []

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let message = try await connection.with { try await $0.testChannel(name, to: to.splitAtCommas) }
    output.report(MessageRow(message).fields, line: MessageRow(message).sentence)
    return message.state == .sent ? ExitStatus.done : ExitStatus.someFailed
  }
}

struct ListMessages: Command {
  static let configuration = CommandConfiguration(
    commandName: "messages",
    abstract: "List the newest messages with their results"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let output = ListOutput<MessageRow>(list.format)
    output.page(try await connection.with { try await $0.messages() }.map { MessageRow($0) })
    output.end()
    return ExitStatus.done
  }
}
