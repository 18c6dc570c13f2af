import CoreFoundation
import Foundation
import Logging
import ReeveModel
import ReeveRuntime

/// Gives logins to the users of the master's machine. Standbys do that too.
struct LocalLogins: Sendable {
  let issuer: LoginIssuer
  let data: String
  /// The level of users other than root and the user of the master. `nil`: they get no login.
  let access: AccessLevel?

  private static let lifetime = TimeSpan.seconds(3_600)

  /// Serves the login socket until the process ends.
  func serve(log: Logger) {
    let isService = LoginSocket.isOfService
    // Other users must pass through the directory. They can neither list it nor read its files.
    var fileStatus = stat()
    if access != nil, !isService, stat(data, &fileStatus) == 0 {
      chmod(data, fileStatus.st_mode & 0o7777 | 0o011)
    }
    LoginSocket.serve(
      at: "\(isService ? LoginSocket.serviceDirectory : data)/\(LoginSocket.name)",
      isPublic: true,
      onFailure: { log.error("login socket for local users failed", metadata: ["reason": "\($0)"]) },
      handle: { request in request.answer(Result { () throws(Refusal) in try login(of: request.user) }) }
    )
  }

  private func login(of user: uid_t) throws(Refusal) -> ClusterLogin {
    let isOwner = user == 0 || user == geteuid()
    guard let access = isOwner ? .operator : access else {
      throw Refusal(
        .denied,
        "this cluster is only for the user \(userName(of: geteuid()))",
        hint: "to share it with the users of this machine, start it with --local-access user"
      )
    }
    // With subordinate IDs, one person has thousands of user IDs. Each would get its own limits.
    guard let name = isOwner ? userName(of: user) : accountName(of: user) else {
      throw Refusal(
        .denied,
        "the user ID \(user) has no account on this machine",
        hint: "use your own account, or ask an operator for a login from `reeve token create`"
      )
    }
    let token = UserToken(caller: Caller(user: name, access: access), for: Self.lifetime)
    return issuer.login(token, at: try publishedAddresses(in: data))
  }
}
