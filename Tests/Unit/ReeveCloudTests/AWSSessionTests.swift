import Foundation
import ReeveCloud
import Testing

@Suite("Credentials and regions of AWS", .timeLimit(.minutes(5))) struct AWSSessionTests {
  private let files: ScratchDirectory

  init() throws { files = try ScratchDirectory() }

  private func environment(config: String = "", credentials: String = "") throws -> [String: String] {
    try .isolated + [
      "AWS_CONFIG_FILE": files.write(config.utf8, to: "config"),
      "AWS_SHARED_CREDENTIALS_FILE": files.write(credentials.utf8, to: "credentials"),
    ]
  }

  private static func json(_ key: String, expiringIn seconds: TimeInterval = 3_600) -> String {
    let time = Date(timeIntervalSinceNow: seconds).formatted(.iso8601)
    return
      #"{"Version": 1, "AccessKeyId": "\#(key)", "SecretAccessKey": "s", "Token": "t", "Expiration": "\#(time)"}"#
  }

  private static let assumed = """
    <Response><Result><Credentials><AccessKeyId>assumed</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
    <SessionToken>t</SessionToken><Expiration>2100-01-01T00:00:00.123Z</Expiration></Credentials></Result></Response>
    """

  @Test func `the environment precedes the default profile, and a chosen profile precedes both`() async throws
  {
    let files = try environment(
      config:
        "[default]\nregion = eu-west-1\n[profile other]\r\n# region = no\r\ns3 =\r\n  region = no\r\nregion=ap-south-1",
      credentials: "[default]\naws_access_key_id = A\naws_secret_access_key = a=\n[other]\n"
        + "aws_access_key_id=B\naws_secret_access_key=b\naws_session_token=t"
    )
    #expect(try await AWSSession(environment: files).credentials() == .init(accessKey: "A", secretKey: "a="))
    #expect(try await AWSSession(environment: files).region() == "eu-west-1")
    #expect(try await AWSSession(environment: files + ["AWS_REGION": "us-west-2"]).region() == "us-west-2")
    #expect(
      try await AWSSession(environment: files + ["AWS_PROFILE": "other"]).credentials().accessKey == "B"
    )
    #expect(try await AWSSession(environment: files + .withKeys).credentials().accessKey == "key")
    let chosen = AWSSession(environment: files + .withKeys, profile: "other")
    #expect(try await chosen.credentials() == .init(accessKey: "B", secretKey: "b", sessionToken: "t"))
    #expect(try await chosen.region() == "ap-south-1")
  }

  @Test(arguments: [
    ([:], "", "no AWS credentials found: set AWS_ACCESS_KEY_ID"),
    (["AWS_ACCESS_KEY_ID": "key"], "", "only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"),
    (["AWS_PROFILE": "typo"], "", "AWS profile \"typo\" not found"),
    ([:], "[default]\nsso_session = work", "aws configure export-credentials"),
    ([:], "[default]\nrole_arn = r\nsource_profile = default", "has no credentials to assume its role"),
    (
      [:], "[default]\ncredential_process = echo secret; echo locked >&2; exit 1",
      "credential_process failed (locked)"
    ),
    ([:], "[default]\ncredential_process = echo garbage", "returned no AccessKeyId"),
    (["AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://example.com/"], "", "needs https or a local address"),
  ])
  func `unusable credentials have a reason`(variables: [String: String], config: String, reason: String)
    async throws
  {
    let session = AWSSession(environment: try environment(config: config) + variables)
    let error = try await failure { _ = try await session.credentials() }
    #expect(error.cause == .credentials && error.description.contains(reason), "\(error)")
  }

  @Test func `a credential process runs once for concurrent callers`() async throws {
    let answer = try files.write(Self.json("process").utf8, to: "answer")
    let config = "[default]\ncredential_process = echo >> \(files.path)/runs; /bin/cat \(answer)"
    let session = AWSSession(environment: try environment(config: config))
    async let (first, second) = (session.credentials(), session.credentials())
    #expect(
      try await [first, second, session.credentials()].map(\.accessKey) == ["process", "process", "process"]
    )
    #expect(FileManager.default.contents(atPath: "\(files.path)/runs")?.count == 1)
  }

  @Test func `a container's credentials are renewed when they have expired`() async throws {
    let server = try ScriptedServer { _, number in
      .status(200, Self.json("key-\(number)", expiringIn: number == 0 ? -1 : 3_600))
    }
    let variables = [
      "AWS_CONTAINER_CREDENTIALS_FULL_URI": server.url,
      "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": try files.write("pod\n".utf8, to: "token"),
    ]
    let session = AWSSession(environment: .isolated + variables)
    for key in ["key-0", "key-1", "key-1"] { #expect(try await session.credentials().accessKey == key) }
    #expect(server.requests.map { $0.headers["authorization"] } == ["pod", "pod"])
  }

  @Test func `a machine gets its role and its region with a token that it renews`() async throws {
    let server = try ScriptedServer { request, number in
      if request.method == "PUT" { return .status(200, "token-\(number)") }
      guard let token = request.headers["x-aws-ec2-metadata-token"], token != "token-0" else {
        return .status(401)
      }
      let paths = [
        "iam/security-credentials/": "worker\n", "iam/security-credentials/worker": Self.json("machine"),
        "placement/region": "eu-north-1",
      ]
      return paths[String(request.url.dropFirst("/latest/meta-data/".count))].map { .status(200, $0) }
        ?? .status(404)
    }
    let variables = ["HOME": "/nonexistent", "AWS_EC2_METADATA_SERVICE_ENDPOINT": server.url + "/"]
    let metadata = InstanceMetadata(environment: variables, timeout: .seconds(60))
    #expect(try await metadata.get("meta-data/spot/instance-action") == nil)
    #expect(try await metadata.get("meta-data/placement/region") == "eu-north-1")
    #expect(server.requests.map(\.method) == ["PUT", "GET", "PUT", "GET", "GET"])
    let session = AWSSession(environment: variables)
    #expect(try await session.credentials().accessKey == "machine")
    #expect(try await session.region() == "eu-north-1")
  }

  @Test func `a role is assumed with a web identity, or with the keys of another profile`() async throws {
    let server = try ScriptedServer { _, _ in .status(200, Self.assumed) }
    let config =
      "[default]\nrole_arn = arn:r\nsource_profile = base\n[profile base]\naws_access_key_id = base\naws_secret_access_key = s"
    let chained = try environment(config: config) + ["AWS_ENDPOINT_URL_STS": server.url]
    let web = [
      "AWS_ROLE_ARN": "arn:w", "AWS_WEB_IDENTITY_TOKEN_FILE": try files.write("jwt\n".utf8, to: "jwt"),
    ]
    for variables in [chained, chained + web] {
      #expect(try await AWSSession(environment: variables).credentials().accessKey == "assumed")
    }
    #expect(
      server.requests.map { String(decoding: $0.body, as: UTF8.self) } == [
        "Action=AssumeRole&RoleArn=arn%3Ar&RoleSessionName=reeve&Version=2011-06-15",
        "Action=AssumeRoleWithWebIdentity&RoleArn=arn%3Aw&RoleSessionName=reeve&Version=2011-06-15&WebIdentityToken=jwt",
      ]
    )
    #expect(server.requests.map { $0.headers["authorization"]?.contains("Credential=base/") } == [true, nil])
  }

  private func query(_ server: ScriptedServer, _ variables: [String: String] = .withKeys) async throws
    -> XMLTree
  {
    try await AWSSession(environment: variables + ["AWS_ENDPOINT_URL": server.url], region: "eu-west-1")
      .query(
        service: "ec2",
        version: "1",
        action: "Run",
        retry: RetryPolicy(attempts: 3, base: .milliseconds(1))
      )
  }

  @Test func `a query is repeated after throttling, but not if capacity is missing`() async throws {
    let throttled = try ScriptedServer { _, number in
      [.error(503, "RequestLimitExceeded"), .closed, .status(200, "<ok/>")][number]
    }
    #expect(try await query(throttled).name == "ok")
    let full = try ScriptedServer { _, _ in .error(500, "InsufficientInstanceCapacity") }
    #expect(try await failure { _ = try await query(full) }.code == "InsufficientInstanceCapacity")
    #expect(full.requests.count == 1)
  }

  @Test func `an expired token is replaced at once if the file has a new one`() async throws {
    let keys = "[default]\naws_access_key_id = a\naws_secret_access_key = s\naws_session_token = "
    let variables = try environment(credentials: keys + "old")
    let expired = try ScriptedServer { _, _ in .error(400, "ExpiredToken") }
    let error = try await failure { _ = try await query(expired, variables) }
    #expect(
      error.description.hasPrefix("the session token has expired (ExpiredToken): renew")
        && expired.requests.count == 1
    )
    let renewed = try ScriptedServer { [files] request, _ in
      try files.write((keys + "new").utf8, to: "credentials")
      return request.headers["x-amz-security-token"] == "new"
        ? .status(200, "<ok/>") : .error(400, "ExpiredToken")
    }
    #expect(try await query(renewed, variables).name == "ok")
  }
}
