import Glibc
import GRPCCore
import ReeveModel
import Synchronization

/// The authority that a client trusts, and the proof of the client's own identity.
package struct Credentials: Sendable {
  package let authority: AuthorityKey
  /// The certificate of a process. `nil`: the client is a user, or has no identity yet.
  package let certificate: ProcessCertificate?
  let bearer: TokenBearer?

  /// The name under which the master knows this client. Empty: the client isn't a user.
  package var user: String { bearer?.user ?? "" }

  /// A token of the user for other programs. It is never the cluster's token. `nil`: the client isn't a user.
  package func userToken() async -> String? { await bearer?.text() }

  /// Credentials of a master, a rack scheduler or an agent.
  package init(_ certificate: ProcessCertificate) {
    authority = certificate.authority
    self.certificate = certificate
    bearer = nil
  }

  /// Credentials of an agent that is about to join.
  package init(anonymous authority: AuthorityKey) {
    self.authority = authority
    certificate = nil
    bearer = nil
  }

  /// Credentials of a user with a login.
  /// - Parameters:
  ///   - login: The login.
  ///   - renew: Gets a new token before this one expires. It may block. `nil`: there is no way to get one.
  package init(_ login: ClusterLogin, renew: (@Sendable () -> String?)? = nil) {
    authority = login.authority
    certificate = nil
    bearer = TokenBearer(login.token, renew: renew)
  }

  /// Credentials of an operator that has the cluster's token. The user is that of this process.
  ///
  /// The client signs a token for itself, so that the cluster's token never leaves its machine.
  package init(operatorWith token: Token) {
    let caller = Caller(user: userName(of: getuid()), access: .operator)
    // The master's clock may be ahead, by as much as certificates allow.
    let sign: @Sendable () -> String = {
      UserToken(caller: caller, for: .seconds(2 * 86_400)).signed(by: token)
    }
    authority = Authority(token).fingerprint
    certificate = nil
    bearer = TokenBearer(sign(), renew: sign)
  }
}

/// Adds a user's token to every call.
final class TokenBearer: ClientInterceptor {
  /// Tokens from a login socket are valid for at least three times as long.
  private static let renewalAge = TimeSpan.seconds(300)

  let user: String
  private let renew: (@Sendable () -> String?)?
  private let current: Mutex<(text: String, since: Instant)>

  init(_ text: String, renew: (@Sendable () -> String?)?) {
    user = UserToken(unverified: text)?.caller.user ?? ""
    self.renew = renew
    current = Mutex((text, BootClock.boot()))
  }

  /// If the token can't be renewed, the old one is used, and the next call tries again.
  fileprivate func text() async -> String {
    let (text, since) = current.withLock { $0 }
    guard let renew, BootClock.boot() - since > Self.renewalAge, let newToken = await onThread(renew) else {
      return text
    }
    current.withLock { $0 = (newToken, BootClock.boot()) }
    return newToken
  }

  @concurrent func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingClientRequest<Input>,
    context: ClientContext,
    next:
      @concurrent (StreamingClientRequest<Input>, ClientContext) async throws
      -> StreamingClientResponse<Output>
  ) async throws -> StreamingClientResponse<Output> {
    var request = request
    request.metadata.addString("Bearer \(await text())", forKey: "authorization")
    return try await next(request, context)
  }
}
