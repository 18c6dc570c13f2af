package import GRPCCore
package import ReeveModel
package import SwiftProtobuf

/// Names this release in each call of the internal protocol. `proto/README.md` has the rules for mixed versions.
struct VersionHeader: ClientInterceptor {
  fileprivate static let key = "reeve-version"

  @concurrent func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>,
    context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws
      -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    if context.descriptor.isInternal { request.metadata.addVersion() }
    return try await next(request, context)
  }
}

extension Metadata {
  /// The release of the sender. `nil`: it names none.
  package var version: ReleaseVersion? {
    self[stringValues: VersionHeader.key].compactMap { ReleaseVersion($0) }.first
  }

  /// The first one counts.
  package mutating func addVersion(_ version: ReleaseVersion = .current) {
    addString(version.description, forKey: VersionHeader.key)
  }
}

extension MethodDescriptor {
  var isInternal: Bool { service.fullyQualifiedService.hasPrefix("reeve.internal.") }
}

extension Refusal {
  package var isAboutVersions: Bool { field == VersionHeader.key }
}

extension ReleaseVersion {
  /// False if the other version is unknown.
  package func isNewer(than other: String) -> Bool { ReleaseVersion(other).map { $0 < self } ?? false }

  /// Throws unless a client of this version works with this process. `nil`: the client is a command.
  func checkDistance(of process: ProcessName?) throws(Refusal) {
    let server = Self.current
    if series > server.next || server.series > next {
      let client = process.map { $0.kind == .node ? "node \($0.name)" : $0.kind.noun } ?? "`reeve`"
      throw Refusal(
        .conflict,
        field: VersionHeader.key,
        "\(client) has version \(self), which is too \(self < server ? "old" : "new") for version \(server)",
        hint: self < server
          ? "upgrade it to \(server)" : "upgrade the older process first, one minor version at a time"
      )
    }
  }

  /// Throws if a peer of this version asks for something that this process would ignore.
  package func checkFields(of message: some Message) throws(Refusal) {
    if self > .current, message.hasUnknownFields {
      throw Refusal(
        .unknownKey,
        field: VersionHeader.key,
        "a request of version \(self) uses a feature that version \(Self.current) doesn't have",
        hint: "finish the upgrade of the cluster, or don't use the new feature yet"
      )
    }
  }

  /// Applies `checkFields` to a client's requests. Sessions are exempt, because their clients only report.
  func checkingFields<Input: Sendable>(of request: StreamingServerRequest<Input>, to method: MethodDescriptor)
    -> StreamingServerRequest<Input>
  {
    guard self > .current, !method.service.service.hasSuffix("Session") else { return request }
    let messages = request.messages.map { input throws -> Input in
      // A relay decodes its requests as empty ones, and leaves the check to their target.
      if let message = input as? any Message, !(input is Google_Protobuf_Empty) {
        try checkFields(of: message)
      }
      return input
    }
    return StreamingServerRequest(metadata: request.metadata, messages: RPCAsyncSequence(wrapping: messages))
  }
}

extension Message {
  /// Whether the message or a nested one has unknown fields. It encodes the message twice.
  package var hasUnknownFields: Bool {
    var options = BinaryDecodingOptions()
    options.discardUnknownFields = true
    guard let all: [UInt8] = try? serializedBytes(),
      let known: [UInt8] = try? Self(serializedBytes: all, options: options).serializedBytes()
    else { return true }
    return known.count != all.count
  }
}
