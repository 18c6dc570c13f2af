import FoundationEssentials
import Synchronization

/// Finds credentials, region and endpoints as the AWS command line does, and signs requests.
///
/// Keep one session, because it caches the credentials. Making it reads no file and opens no connection.
package final class AWSSession: Sendable {
  /// EC2 offers new credentials five minutes before the old ones expire.
  private static let renewalMargin: TimeInterval = 240
  /// Credentials without an expiry are read again after this time, so that changed files take effect.
  private static let rereadInterval = Duration.seconds(60)
  /// The shortest time between two renewals that aren't needed yet.
  private static let renewalPause = Duration.seconds(10)

  private struct CachedCredentials {
    var credentials: AWSCredentials?
    var readAt = ContinuousClock.now
    var renewal: Task<AWSCredentials, any Error>?
  }

  let environment: [String: String]
  let http: CloudHTTP
  let metadata: InstanceMetadata
  /// The profile that the caller named. It takes precedence over keys in the environment.
  let chosenProfile: String?
  /// Rejects the command of a `credential_process` that another user could change. `nil`: all are accepted.
  let checkCommand: (@Sendable (String) throws -> Void)?
  private let knownRegion: Mutex<String?>
  private let cache = Mutex(CachedCredentials())

  package init(
    environment: [String: String] = ProcessInfo.processInfo.environment,
    profile: String? = nil,
    region: String? = nil,
    checkCommand: (@Sendable (String) throws -> Void)? = nil
  ) {
    self.environment = environment
    http = CloudHTTP(environment: environment)
    metadata = InstanceMetadata(environment: environment)
    chosenProfile = profile
    self.checkCommand = checkCommand
    knownRegion = Mutex(region ?? environment.setting("AWS_REGION", "AWS_DEFAULT_REGION"))
  }

  var profileName: String { chosenProfile ?? environment.setting("AWS_PROFILE") ?? "default" }

  func profile() throws -> [String: String] { try AWSProfiles(environment: environment)[profileName] ?? [:] }

  /// The region from the caller, the environment, the profile or the metadata service. `nil`: none has one.
  package func region() async throws -> String? {
    if let region = knownRegion.withLock({ $0 }) { return region }
    var region = try profile().setting("region")
    if region == nil { region = try? await metadata.get("meta-data/placement/region")?.trimmed }
    knownRegion.withLock { [region] in $0 = region }
    return region
  }

  /// The URL that replaces AWS for a service such as `ec2`. `nil`: AWS itself.
  package func endpoint(of service: String) throws -> String? {
    let url =
      try environment.setting("AWS_ENDPOINT_URL_\(service.uppercased())", "AWS_ENDPOINT_URL")
      ?? profile().setting("endpoint_url")
    return url?.withoutFinalSlash
  }

  /// The host name of a service at AWS.
  static func host(of service: String, in region: String) throws -> String {
    guard region.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }) else {
      throw CloudError(.invalid, "invalid region \"\(region)\"", hint: "use a name such as eu-west-1")
    }
    return "\(service).\(region).amazonaws.com\(region.hasPrefix("cn-") ? ".cn" : "")"
  }

  /// The current credentials. Concurrent callers share one renewal.
  /// - Throws: a `CloudError` if no source has credentials.
  package func credentials() async throws -> AWSCredentials {
    let (cachedCredentials, renewal) = cache.withLock { cache in
      if cache.renewal == nil, Self.needsRenewal(cache) { cache.renewal = Task { try await renew() } }
      return (cache.credentials, cache.renewal)
    }
    if let renewal { return try await renewal.value }
    guard let cachedCredentials else { preconditionFailure("missing credentials always start a renewal") }
    return cachedCredentials
  }

  private static func needsRenewal(_ cache: CachedCredentials) -> Bool {
    guard let credentials = cache.credentials else { return true }
    let age = ContinuousClock.now - cache.readAt
    guard let secondsLeft = credentials.expiry?.timeIntervalSinceNow else { return age > rereadInterval }
    return secondsLeft <= 0 || (secondsLeft < renewalMargin && age > renewalPause)
  }

  @concurrent private func renew() async throws -> AWSCredentials {
    do {
      let credentials = try await findCredentials()
      cache.withLock { $0 = CachedCredentials(credentials: credentials) }
      return credentials
    } catch {
      // The old credentials serve until they expire.
      let old = cache.withLock { cache in
        let isValid = (cache.credentials?.expiry?.timeIntervalSinceNow ?? 0) > 0
        cache = CachedCredentials(credentials: isValid ? cache.credentials : nil)
        return cache.credentials
      }
      guard let old else { throw error }
      return old
    }
  }

  /// Runs `body` with a signer. If the service rejects the credentials and newer ones exist, it runs again.
  func signing<Value>(
    for service: String,
    in region: String,
    _ body: (SignatureV4) async throws -> Value
  ) async throws -> Value {
    let first = try await credentials()
    do {
      return try await body(SignatureV4(credentials: first, service: service, region: region))
    } catch let error as CloudError where error.cause == .credentials {
      cache.withLock { if $0.credentials == first { $0.credentials = nil } }
      guard let second = try? await credentials(), second != first else { throw error }
      return try await body(SignatureV4(credentials: second, service: service, region: region))
    }
  }
}

extension AWSSession {
  /// Signs a request and sends it once.
  package func send(
    _ request: CloudRequest,
    service: String,
    region: String,
    timeout: Duration = .seconds(30)
  ) async throws -> CloudResponse {
    try await signing(for: service, in: region) {
      try await http.send($0.sign(request, at: .now), timeout: timeout)
    }
  }

  /// Calls an action of the Query protocol, which EC2 and STS speak.
  ///
  /// `timeout` limits each try. `endpoint` takes precedence over the one in the environment.
  /// - Throws: a `CloudError`, with the `code` of the service if it rejects the call.
  package func query(
    service: String,
    version: String,
    action: String,
    _ parameters: [String: String] = [:],
    endpoint: String? = nil,
    retry: RetryPolicy = RetryPolicy(),
    timeout: Duration = .seconds(30)
  ) async throws -> XMLTree {
    guard let region = try await region() else {
      throw CloudError(.invalid, "no AWS region is set", hint: "set AWS_REGION, or a region in ~/.aws/config")
    }
    let form = parameters.merging(["Action": action, "Version": version]) { $1 }
    let request = try queryRequest(form, to: service, in: region, endpoint: endpoint)
    return try await retry.run {
      try await signing(for: service, in: region) {
        try Self.answer(in: await http.send($0.sign(request, at: .now), timeout: timeout))
      }
    }
  }

  func queryRequest(
    _ form: [String: String],
    to service: String,
    in region: String,
    endpoint: String? = nil
  ) throws -> CloudRequest {
    let url = try endpoint ?? self.endpoint(of: service) ?? "https://\(Self.host(of: service, in: region))"
    let headers = ["content-type": "application/x-www-form-urlencoded; charset=utf-8"]
    return CloudRequest(
      "POST",
      "\(url.withoutFinalSlash)/",
      headers: headers,
      body: Array(form.formEncoded.utf8)
    )
  }

  static func answer(in response: CloudResponse) throws -> XMLTree {
    guard response.isSuccess else { throw CloudError(response: response) }
    return try XMLTree(parsing: response.body)
  }
}
