import GRPCCore
import ReeveAPI
import ReeveCloud
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

/// The methods of JobService for channels and their messages.
enum ChannelMethods {
  private typealias Method = Reeve_Api_V1_JobService.Method

  static let all: [PublicMethod] = [
    .unary(Method.SetChannel.descriptor, .manageCluster) { (request: Reeve_Api_V1_SetChannelRequest, call) in
      let channel = try MessageChannel(request, encryptedBy: call.runtime.token)
      if !channel.domains.isEmpty { _ = try MessageSender.findSendmail() }
      try await call.perform(.channel(.set(channel, resetting: request.resetFields)))
      return try await channels(call).first { $0.name == channel.name } ?? Reeve_Api_V1_Channel(channel)
    },
    .unary(Method.ListChannels.descriptor, .view) { (_: Reeve_Api_V1_ListChannelsRequest, call) in
      let rows = try await channels(call)
      return Reeve_Api_V1_ListChannelsResponse.with { $0.channels = rows }
    },
    .unary(Method.DeleteChannel.descriptor, .manageCluster) {
      (request: Reeve_Api_V1_DeleteChannelRequest, call) in
      let count = try await call.perform(.channel(.remove(request.name)))
      return Reeve_Api_V1_DeleteChannelResponse.with { $0.pendingCount = Int32(count) }
    },
    .unary(Method.TestChannel.descriptor, .submit) { (request: Reeve_Api_V1_TestChannelRequest, call) in
      let rule = NotifyRule(channel: request.name, recipients: request.recipients)
      do throws(Refusal) {
        let id = try await call.perform(.channel(.test(rule, user: call.caller.user)))
        return Reeve_Api_V1_TestChannelResponse.with { $0.messageID = Int64(id) }
      } catch { throw error.at(error.field.replacing("notify.", with: "")) }
    },
    .unary(Method.ListMessages.descriptor, .view) { (request: Reeve_Api_V1_ListMessagesRequest, call) in
      var filter = OutboundMessage.Filter()
      if !call.caller.ownsAllJobs { filter.user = call.caller.user }
      if !request.jobID.isEmpty { filter.job = try await call.job(request.jobID).serial }
      if request.messageID != 0 { filter.id = request.messageID }
      let rows = try await call.fetch(.messages(filter)) {
        if case .messages(let rows) = $0 { rows } else { nil }
      }
      return Reeve_Api_V1_ListMessagesResponse.with {
        $0.messages = rows.map { Reeve_Api_V1_ChannelMessage($0) }
      }
    },
  ]

  private static func channels(_ call: UserCall) async throws -> [Reeve_Api_V1_Channel] {
    let rows = try await call.fetch(.channels) { if case .channels(let rows) = $0 { rows } else { nil } }
    return rows.map { Reeve_Api_V1_Channel($0) }
  }
}

extension MessageChannel {
  private static let urlBytesMax = 2_048

  fileprivate init(_ request: Reeve_Api_V1_SetChannelRequest, encryptedBy token: Token) throws {
    self.init(name: request.name)
    domains = request.mailDomains.map { $0.lowercased() }
    sender = request.sender
    recipients = request.recipients
    pageURL = request.pageURL
    let events = request.subscriptions.map { $0.shown }
    subscriptions = try MessageEvent.parse(
      events,
      among: MessageEvent.ofSubscriptions,
      field: "subscriptions"
    )
    rateLimit = Int(
      try Refusal.check(request.rateLimit, in: 0...Self.rateLimits.upperBound, field: "rate_limit")
    )
    let url = request.webhookURL
    guard !url.isEmpty else { return }
    guard url.utf8.count <= Self.urlBytesMax, url.utf8.allSatisfy({ (0x21..<0x7f).contains($0) }),
      (try? WebAddress(url)) != nil, !url.split(separator: "/").prefix(2).joined().contains("@")
    else {
      // The URL is a secret, so the error doesn't quote it.
      let hint =
        "write it as https://HOST/PATH, without a user, in at most \(Self.urlBytesMax) ASCII characters"
      throw Refusal(.invalid, field: "webhook_url", "invalid URL of the webhook", hint: hint)
    }
    ciphertext = try token.encrypt(url, as: name, of: self.url.user).ciphertext
  }
}

extension NotifyRule {
  init(_ spec: Reeve_Api_V1_NotifySpec) throws(Refusal) {
    self.init(channel: spec.channel, recipients: spec.recipients)
    events = try MessageEvent.parse(
      spec.events.map { $0.shown },
      among: MessageEvent.ofJobs,
      field: "notify.events"
    )
    isBestEffort = spec.bestEffort && !isEmpty
  }
}

extension Reeve_Api_V1_Channel {
  fileprivate init(_ channel: MessageChannel) {
    self.init()
    name = channel.name
    mailDomains = channel.domains
    sender = channel.sender
    recipients = channel.recipients
    subscriptions = channel.subscriptions.map { Reeve_Api_V1_MessageEvent($0) }
    rateLimit = Int32(clamping: channel.rateLimit)
    pageURL = channel.pageURL
  }
}

extension Reeve_Api_V1_ChannelMessage {
  fileprivate init(_ message: OutboundMessage) {
    self.init()
    messageID = message.id
    createTime = Google_Protobuf_Timestamp(WallTime(microseconds: message.id))
    event = Reeve_Api_V1_MessageEvent(message.event)
    channel = message.channel
    recipients = message.recipients
    user = message.user
    jobNumber = Int64(clamping: message.job)
    subject = message.subject
    state = Reeve_Api_V1_MessageState.allCases.first { $0.shown == message.state.rawValue } ?? .unspecified
    tryCount = Int32(clamping: message.tries)
    problem = message.problem
  }
}
