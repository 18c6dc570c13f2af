package import GRPCCore
package import ReeveModel
package import SwiftProtobuf

/// Names this release in each call of the internal protocol. `proto/README.md` says which versions work together.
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

  /// Rejects a client of a later version, because this process could ignore parts of its requests.
  /// `nil`: the client is a command.
  func checkIsKnown(of process: ProcessName?) throws(Refusal) {
    guard series > .current else { return }
    let client = process.map { $0.kind == .node ? "node \($0.name)" : $0.kind.noun } ?? "`reeve`"
    throw Refusal(
      .conflict,
      field: VersionHeader.key,
      "\(client) has version \(self), which is too new for version \(Self.current)",
      hint: "upgrade the masters first, then the rack schedulers, and then the agents"
    )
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
