package import GRPCCore
import GRPCProtobuf
package import ReeveModel
import SwiftProtobuf

// A failed call returns a gRPC code and a message. Its details (`google.rpc.ErrorInfo`) contain Reeve's own
// code, which is stable, the field and the hint. The message ends with the hint, too, because most gRPC tools show
// nothing else.

extension RPCError {
  package init(_ refusal: Refusal) { self.init(refusal, as: refusal.code.status) }

  /// Creates an error with another gRPC code than the refusal's own. The code can say that a stream must not
  /// be opened again, for example.
  package init(_ refusal: Refusal, as code: Code) {
    let metadata = ["field": refusal.field, "hint": refusal.hint].filter { !$0.value.isEmpty }
    let retry: [ErrorDetails] =
      refusal.retryMillis > 0 ? [.retryInfo(delay: .milliseconds(refusal.retryMillis))] : []
    self.init(
      GoogleRPCStatus(
        code: code,
        message: refusal.text,
        details: [.errorInfo(reason: refusal.code.rawValue, domain: "reeve", metadata: metadata)] + retry
      )
    )
    // Clients can read trailers without the messages of google.rpc.
    for (name, value) in [("code", refusal.code.rawValue), ("field", refusal.field), ("hint", refusal.hint)] {
      if !value.isEmpty { self.metadata.addString(Self.trailer(value), forKey: "reeve-\(name)") }
    }
    if !retry.isEmpty { self.metadata.addString("\(refusal.retryMillis)", forKey: Self.retryTrailer) }
  }

  fileprivate static let retryTrailer = "reeve-retry-ms"

  /// Clients reject responses with more than 8 KB of trailers.
  private static let trailerBytesMax = 500

  /// Percent-encodes the bytes that a trailer can't contain.
  private static func trailer(_ text: String) -> String {
    let parts = text.utf8.prefix(trailerBytesMax).map { byte in
      let isPlain = (0x20..<0x7f).contains(byte) && byte != UInt8(ascii: "%")
      return isPlain
        ? String(UnicodeScalar(byte))
        : "%" + (byte < 16 ? "0" : "") + String(byte, radix: 16, uppercase: true)
    }
    return parts.joined()
  }

  /// The `google.rpc.ErrorInfo` in the details. `nil`: there is none.
  fileprivate var info: ErrorDetails.ErrorInfo? {
    (try? unpackGoogleRPCStatus())?.details.lazy.compactMap(\.errorInfo).first
  }
}

extension Refusal {
  /// Describes a failed call to users. `nil`: the error isn't caused by them or the cluster's state.
  package init?(_ error: any Error) {
    if let refusal = error as? Refusal {
      self = refusal
    } else if let error = error as? UntrustedServer {
      self = error.refusal
    } else if let error = error as? RPCError, error.code == .unavailable, error.metadata.isEmpty {
      // The transport throws this error if it can't reach a master.
      self.init(.unavailable, error.message)
    } else if let error = error as? RPCError {
      self.init(status: error)
    } else if let error = error as? RuntimeError {
      self.init(.unavailable, "the connection to the master failed: \(error.message)")
    } else {
      return nil
    }
  }

  /// The reason for which a call to a master was refused. `nil`: the status has no matching code.
  ///
  /// A status without details doesn't come from the master itself.
  package init?(status error: RPCError) {
    if let info = error.info, let code = Code(rawValue: info.reason) {
      let hint = info.metadata["hint"] ?? ""
      let suffix = "; \(hint)"
      let message =
        error.message.hasSuffix(suffix) ? String(error.message.dropLast(suffix.count)) : error.message
      self.init(code, field: info.metadata["field"] ?? "", message, hint: hint)
      for text in error.metadata[stringValues: RPCError.retryTrailer] { retryMillis = Int32(text) ?? 0 }
    } else {
      guard let code = Code(error.code) else { return nil }
      let isAway = code == .unavailable
      self.init(code, isAway ? "can't reach the master: \(error.message)" : error.message)
    }
  }
}

extension Refusal.Code {
  fileprivate var status: RPCError.Code {
    switch self {
    case .invalid, .unknownKey, .syntax, .cycle, .unknownDependency, .duplicate: .invalidArgument
    case .exceedsLargestNode, .noMatchingNode: .failedPrecondition
    case .conflict: .alreadyExists
    case .notFound: .notFound
    case .tooLarge, .rateLimited: .resourceExhausted
    case .denied: .permissionDenied
    case .unavailable: .unavailable
    }
  }

  /// Translates a status without details.
  fileprivate init?(_ status: RPCError.Code) {
    switch status {
    case .unauthenticated, .permissionDenied: self = .denied
    case .notFound: self = .notFound
    case .invalidArgument, .outOfRange: self = .invalid
    case .alreadyExists, .failedPrecondition: self = .conflict
    case .resourceExhausted: self = .tooLarge
    case .unavailable, .deadlineExceeded, .aborted, .cancelled: self = .unavailable
    default: return nil
    }
  }
}

/// Gives each failed call a status that programs can evaluate, and paces the calls that send files.
struct StatusDetails: ServerInterceptor {
  @concurrent func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>,
    context: ServerContext,
    next:
      @concurrent @Sendable (StreamingServerRequest<Input>, ServerContext) async throws
      -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    let method = context.descriptor
    do {
      var response = try await next(request, context)
      response.accepted = response.accepted.map { contents in
        var contents = contents
        let produce = contents.producer
        contents.producer = { [headers = request.metadata] in
          let writer = $0.paced(for: method, headers: headers)
          do { return try await produce(writer) } catch { throw Self.status(for: error, of: method) }
        }
        return contents
      }.mapError { Self.status(for: $0, of: method) as? RPCError ?? $0 }
      return response
    } catch { throw Self.status(for: error, of: method) }
  }

  private static func status(for error: any Error, of method: MethodDescriptor) -> any Error {
    // If there are interceptors in between, gRPC wraps the handler's error as the cause of an unknown error.
    if let refusal = error as? Refusal ?? (error as? RPCError)?.cause as? Refusal { return RPCError(refusal) }
    guard let error = error as? RPCError, error.info == nil else { return error }
    if let reason = whyUnreadable(error.cause) {
      return RPCError(
        Refusal(
          .syntax,
          "can't read the request of \(method): \(reason)",
          hint: "encode it as the method's .proto file describes"
        )
      )
    }
    return Refusal.Code(error.code).map { RPCError(Refusal($0, error.message), as: error.code) } ?? error
  }

  private static func whyUnreadable(_ cause: (any Error)?) -> String? {
    switch cause {
    case BinaryDecodingError.truncated?: "it ends in the middle of a field"
    case BinaryDecodingError.invalidUTF8?: "a string in it isn't UTF-8"
    case BinaryDecodingError.messageDepthLimit?: "it is nested too deeply"
    case is BinaryDecodingError, is SwiftProtobufError: "it isn't a message of the expected type"
    default: nil
    }
  }
}
