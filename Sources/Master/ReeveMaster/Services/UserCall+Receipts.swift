import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

// Lets a call with a request ID take effect once. Submissions need no receipt, because their job has the key.
extension UserCall {
  /// Limits the memory of a receipt.
  private static let responseBytesMax = 1 << 10

  /// Replaces the request ID, unless the new one is empty.
  func identified(by id: String) -> UserCall {
    var call = self
    if !id.isEmpty { call.requestID = id }
    return call
  }

  /// Derives a key from a request ID. It includes the user, so that IDs of different users never collide.
  /// - Returns: `nil` if neither the field nor the header has an ID.
  func key(ofRequest field: String) throws(Refusal) -> String? {
    let id = field.isEmpty ? requestID : field
    let bytesMax = 128
    guard id.utf8.count <= bytesMax else {
      throw Refusal(
        .invalid,
        field: "request_id",
        "the request ID has \(id.utf8.count) bytes",
        hint: "use at most \(bytesMax)"
      )
    }
    guard !id.isEmpty else { return nil }
    return String(DataChecksum.sha256(of: Array("\(caller.user)\n\(id)".utf8)).description.prefix(32))
  }

  /// `nil`: the call has no request ID.
  func commandID() throws(Refusal) -> CommandID? {
    guard let key = try key(ofRequest: ""), let request else { return nil }
    var options = BinaryEncodingOptions()
    options.useDeterministicOrdering = true
    let bytes: [UInt8] = (try? request.message.serializedBytes(options: options)) ?? []
    // The hash is signed, because the journal must not help to guess a secret.
    let signature = runtime.token.code(
      of: "\(request.method) \(DataChecksum.sha256(of: bytes))",
      for: .command
    )
    let hashes = [key, signature].compactMap { UInt64($0.prefix(16), radix: 16) }
    return CommandID(user: caller.user, key: hashes[0], fingerprint: hashes[1])
  }

  /// `nil`: the command is new.
  func receipt(for id: CommandID?, issuing outcome: CommandReceipt.Outcome? = nil) async throws(Refusal)
    -> CommandReceipt?
  {
    guard let id else { return nil }
    return try await runtime.ask(runtime.receipts) { .receiptWanted($0, id, issuing: outcome) }.value?.get()
  }

  /// Executes the command of this call, unless it is a repeat. Errors name the fields of the model.
  func execute(_ command: OperatorCommand, _ selectors: [TaskSelector]) async throws(Refusal) -> Int {
    let id = try commandID()
    // A repeat skips the steps before the core, because its jobs may be gone, or their IDs may name others.
    // A deletion of files continues, because its receipt is issued before the nodes have answered.
    if command != .deleteFiles, case .count(let count)? = try await receipt(for: id)?.outcome {
      let (verb, object) = command.audited(selectors)
      permit.record(verb, object: object)
      if command == .forget { await runtime.awaitArchive() }
      return count
    }
    return try await cluster.execute(command, selectors, as: id)
  }

  /// Journals the response of a method that has steps outside of the core, and returns it to repeats.
  ///
  /// If the leader dies before that, a repeat runs `steps` again, which must then continue.
  func rememberResponse<Response: Message>(of steps: () async throws -> Response) async throws -> Response {
    guard var id = try commandID() else { return try await steps() }
    // The step in the core has its own receipt.
    id.key = ~id.key
    if case .response(let bytes)? = try await receipt(for: id)?.outcome {
      return try Response(serializedBytes: bytes)
    }
    let response = try await steps()
    let bytes: [UInt8] = try response.serializedBytes()
    if bytes.count <= Self.responseBytesMax { _ = try await receipt(for: id, issuing: .response(bytes)) }
    return response
  }
}

extension MasterEvent {
  func identified(by id: CommandID?) -> MasterEvent { id.map { .once($0, self) } ?? self }
}
