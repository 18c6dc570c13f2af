import FoundationEssentials
import ReeveProcess

/// The sources of credentials, in the order of the AWS command line.
extension AWSSession {
  private static let sourceRetry = RetryPolicy(attempts: 3)
  /// A command that waits for a password would otherwise stop every request.
  private static let processTimeLimit = Duration.seconds(30)

  func findCredentials() async throws -> AWSCredentials {
    if chosenProfile == nil {
      if let foundCredentials = try keysInEnvironment() { return foundCredentials }
      if let file = environment.setting("AWS_WEB_IDENTITY_TOKEN_FILE"),
        let role = environment.setting("AWS_ROLE_ARN")
      {
        return try await assume(
          role,
          tokenFile: file,
          sessionName: environment.setting("AWS_ROLE_SESSION_NAME")
        )
      }
    }
    if let foundCredentials = try await credentials(
      ofProfile: profileName,
      in: AWSProfiles(environment: environment)
    ) {
      return foundCredentials
    }
    if let foundCredentials = try await containerCredentials() { return foundCredentials }
    if let foundCredentials = try await instanceCredentials() { return foundCredentials }
    throw CloudError(
      .credentials,
      "no AWS credentials found",
      hint:
        "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, write ~/.aws/credentials, or give the machine a role"
    )
  }

  private func keysInEnvironment() throws -> AWSCredentials? {
    try Self.keys(
      in: environment,
      named: ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]
    )
  }

  private static func keys(in settings: [String: String], named names: [String]) throws -> AWSCredentials? {
    switch (settings.setting(names[0]), settings.setting(names[1])) {
    case (nil, nil): return nil
    case (let access?, let secret?):
      let token = settings.setting(names[2])?.trimmed
      return AWSCredentials(accessKey: access.trimmed, secretKey: secret.trimmed, sessionToken: token)
    default:
      throw CloudError(.credentials, "only one of \(names[0]) and \(names[1]) is set", hint: "set both")
    }
  }

  /// `users` are the profiles that led here through `source_profile`.
  private func credentials(
    ofProfile name: String,
    in profiles: AWSProfiles,
    users: [String] = []
  ) async throws -> AWSCredentials? {
    guard let profile = profiles[name] else {
      if name == "default" { return nil }
      throw CloudError(.credentials, "AWS profile \"\(name)\" not found", hint: "add it to ~/.aws/config")
    }
    // A profile may name itself as its source, and then its keys count.
    if let role = profile.setting("role_arn"), !users.contains(name) {
      let sessionName = profile.setting("role_session_name")
      if let file = profile.setting("web_identity_token_file") {
        return try await assume(role, tokenFile: file, sessionName: sessionName)
      }
      guard let source = try await source(of: profile, in: profiles, users: users + [name]) else {
        throw CloudError(
          .credentials,
          "AWS profile \"\(name)\" has no credentials to assume its role",
          hint: "set its source_profile or credential_source"
        )
      }
      var form = ["Action": "AssumeRole"]
      form["ExternalId"] = profile.setting("external_id")
      return try await assume(role, form, sessionName: sessionName, signedBy: source)
    }
    let names = ["aws_access_key_id", "aws_secret_access_key", "aws_session_token"]
    if let keys = try Self.keys(in: profile, named: names) { return keys }
    if let command = profile.setting("credential_process") {
      return try await credentials(fromProcess: command)
    }
    guard profile.setting("sso_session", "sso_start_url", "login_session") != nil else { return nil }
    throw CloudError(
      .credentials,
      "AWS profile \"\(name)\" needs a login, which Reeve can't perform",
      hint:
        "use a second profile with `credential_process = aws configure export-credentials --profile \(name)`"
    )
  }

  private func credentials(fromProcess command: String) async throws -> AWSCredentials {
    var variables = environment
    if let checkCommand {
      do { try checkCommand(command) } catch {
        throw CloudError(
          .credentials,
          "the credential_process is rejected: \(error)",
          hint: "copy the program to a directory that only you or root can change"
        )
      }
      // The process may have removed unsafe directories since this session was made.
      variables["PATH"] = ProcessInfo.processInfo.environment["PATH"]
    }
    let program = HelperProgram(
      ["/bin/sh", "-c", command],
      variables: variables,
      timeLimit: .total(Self.processTimeLimit)
    )
    let result = await program.result()
    guard result.ending == .exited(0) else {
      // Standard output is left out, because it may contain secrets.
      let lastError = String(decoding: result.errors, as: UTF8.self).split(whereSeparator: \.isNewline).last
      let problem = result.ending == .timedOut ? "didn't end in time" : "failed"
      throw CloudError(
        .credentials,
        "the credential_process \(problem)\(lastError.map { " (\($0))" } ?? "")",
        hint: "run it by hand as the user of Reeve"
      )
    }
    return try AWSCredentials(json: result.output, from: "the credential_process")
  }

  private func source(
    of profile: [String: String],
    in profiles: AWSProfiles,
    users: [String]
  ) async throws -> AWSCredentials? {
    if let name = profile.setting("source_profile") {
      return try await credentials(ofProfile: name, in: profiles, users: users)
    }
    switch profile["credential_source"] {
    case "Environment": return try keysInEnvironment()
    case "EcsContainer": return try await containerCredentials()
    case "Ec2InstanceMetadata": return try await instanceCredentials()
    default: return nil
    }
  }

  private func assume(_ role: String, tokenFile: String, sessionName: String?) async throws -> AWSCredentials
  {
    let token = try AWSProfiles.text(ofFile: tokenFile).trimmed
    let form = ["Action": "AssumeRoleWithWebIdentity", "WebIdentityToken": token]
    return try await assume(role, form, sessionName: sessionName, signedBy: nil)
  }

  private func assume(
    _ role: String,
    _ form: [String: String],
    sessionName: String?,
    signedBy source: AWSCredentials?
  ) async throws -> AWSCredentials {
    let region = try await region() ?? "us-east-1"
    let commonParameters = [
      "Version": "2011-06-15", "RoleArn": role, "RoleSessionName": sessionName ?? "reeve",
    ]
    let request = try queryRequest(form.merging(commonParameters) { $1 }, to: "sts", in: region)
    let signer = source.map { SignatureV4(credentials: $0, service: "sts", region: region) }
    return try await Self.asking("the role \(role)") {
      let response = try await http.send(signer?.sign(request, at: .now) ?? request, timeout: .seconds(10))
      return try AWSCredentials(answer: Self.answer(in: response))
    }
  }

  /// The credentials of an ECS task, or of a pod with EKS Pod Identity.
  private func containerCredentials() async throws -> AWSCredentials? {
    let relative = environment.setting("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").map {
      "http://169.254.170.2\($0)"
    }
    guard let url = relative ?? environment.setting("AWS_CONTAINER_CREDENTIALS_FULL_URI") else { return nil }
    let address = try WebAddress(url)
    guard address.scheme == "https" || address.isLocal else {
      throw CloudError(.credentials, "AWS_CONTAINER_CREDENTIALS_FULL_URI needs https or a local address")
    }
    var request = CloudRequest("GET", url)
    request.headers["authorization"] =
      try environment.setting("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE").map {
        try AWSProfiles.text(ofFile: $0).trimmed
      }
      ?? environment.setting("AWS_CONTAINER_AUTHORIZATION_TOKEN")
    return try await Self.asking("the container") {
      let response = try await http.send(request, timeout: .seconds(5))
      guard response.isSuccess else { throw CloudError(response: response) }
      return try AWSCredentials(json: response.body, from: address.authority)
    }
  }

  /// The credentials of the machine's role. `nil`: it has none, or isn't in EC2.
  private func instanceCredentials() async throws -> AWSCredentials? {
    let path = "meta-data/iam/security-credentials/"
    // The second try is for a machine under load.
    guard let role = try? await RetryPolicy(attempts: 2).run({ try await metadata.get(path)?.trimmed }) else {
      return nil
    }
    return try await Self.asking("the machine's role") {
      let json = try await metadata.get(path + role.percentEncoded()) ?? ""
      return try AWSCredentials(json: Array(json.utf8), from: "the metadata service")
    }
  }

  /// Retries `body`, and names the source in its error.
  private static func asking(
    _ source: String,
    _ body: () async throws -> AWSCredentials
  ) async throws -> AWSCredentials {
    do {
      return try await sourceRetry.run(body)
    } catch let error as CloudError {
      throw CloudError(
        .credentials,
        "can't get the credentials of \(source): \(error.message)",
        hint: error.hint
      )
    }
  }
}
