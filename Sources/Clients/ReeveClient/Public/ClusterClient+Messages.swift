public import ReeveAPI
import ReeveModel
import SwiftProtobuf

extension ClusterClient {
  /// Returns your newest messages with the results of their deliveries, optionally only those of a job.
  /// - Throws: `notFound` if the job doesn't exist.
  @concurrent public func messages(of job: String = "") async throws -> [Reeve_Api_V1_ChannelMessage] {
    try await call { try await $0.jobs.listMessages(.with { $0.jobID = job }, options: $0.options) }.messages
  }

  /// Sends a test message, and returns it when it was sent or has failed. By default, mail goes to you.
  /// - Throws: `notFound` if the channel doesn't exist, or `invalid` if it doesn't allow an address.
  @concurrent public func testChannel(_ name: String, to recipients: [String] = []) async throws
    -> Reeve_Api_V1_ChannelMessage
  {
    let request = Reeve_Api_V1_TestChannelRequest.with {
      $0.name = name
      $0.recipients = recipients
    }
    let id = try await call { try await $0.jobs.testChannel(request, options: $0.options) }.messageID
    while true {
      let page = try await call {
        try await $0.jobs.listMessages(.with { $0.messageID = id }, options: $0.options)
      }
      guard let message = page.messages.first else { throw Refusal(.notFound, "message \(id) not found") }
      if message.state != .pending { return message }
      try await Task.sleep(for: .milliseconds(100))
    }
  }
}
