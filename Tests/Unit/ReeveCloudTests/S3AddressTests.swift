import ReeveCloud
import Testing

@Suite("Addresses in S3", .timeLimit(.minutes(5))) struct S3AddressTests {
  @Test func `a URL has a bucket and a key, and paths are joined with one slash`() throws {
    #expect(try S3Location("s3://b/a b/c%20") == S3Location(bucket: "b", key: "a b/c%20"))
    for url in ["s3://b", "s3://b/"] { #expect(try S3Location(url).appending("x").key == "x") }
    for url in ["s3://b/p", "s3://b/p/"] {
      #expect(try S3Location(url).appending("").description == "s3://b/p/")
    }
  }

  @Test(arguments: [
    "", "s3://", "s3:/b/k", "gs://b/k", "s3:///k", "s3://b c/k", "s3://b/a//k", "s3://b/../k", "s3://b@h/k",
  ])
  func `an invalid URL is rejected`(url: String) { #expect(throws: CloudError.self) { try S3Location(url) } }

  @Test(arguments: [
    ("data", [:], "https://data.s3.us-east-1.amazonaws.com/a/b%20%2B"),
    ("my.data", ["AWS_REGION": "eu-west-1"], "https://s3.eu-west-1.amazonaws.com/my.data/a/b%20%2B"),
    ("data", ["AWS_REGION": "cn-north-1"], "https://data.s3.cn-north-1.amazonaws.com.cn/a/b%20%2B"),
    (
      "data", ["AWS_ENDPOINT_URL": "http://no", "AWS_ENDPOINT_URL_S3": "http://minio:9000/"],
      "http://minio:9000/data/a/b%20%2B"
    ),
  ])
  func `the bucket is in the host name only at AWS`(bucket: String, variables: [String: String], url: String)
    async throws
  {
    #expect(
      try await S3Endpoint(of: bucket, in: AWSSession(environment: .isolated + variables)).url(of: "a/b +")
        == url
    )
  }

  @Test func `a profile can choose the server and the style`() async throws {
    let files = try ScratchDirectory()
    let config = try files.write(
      "[default]\nendpoint_url = https://ceph\ns3 =\n  addressing_style = virtual".utf8,
      to: "c"
    )
    let session = AWSSession(environment: .isolated + ["AWS_CONFIG_FILE": config])
    #expect(try await S3Endpoint(of: "data", in: session).url(of: "k") == "https://data.ceph/k")
    withExtendedLifetime(files) {}
  }

  @Test(arguments: [301, 400]) func `the client follows a bucket to its region, and remembers it`(status: Int)
    async throws
  {
    let server = try ScriptedServer { request, _ in
      if request.headers["authorization"]?.contains("/eu-west-2/s3/") == true { return .status(200, "here") }
      return status == 301
        ? .status(301, headers: ["x-amz-bucket-region": "eu-west-2"])
        : .status(400, "<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-2</Region></Error>")
    }
    let s3 = S3Client(session: AWSSession(environment: .withKeys + ["AWS_ENDPOINT_URL": server.url]))
    for _ in 0..<2 { #expect(try await s3.get(S3Location("s3://b/k")) == Array("here".utf8)) }
    #expect(server.requests.count == 3)
  }

  @Test func `a web page as the answer doesn't count as a stored object`() async throws {
    let server = try ScriptedServer { _, _ in .status(200, "<html>Log in</html>") }
    let s3 = S3Client(session: AWSSession(environment: .withKeys + ["AWS_ENDPOINT_URL": server.url]))
    let error = try await failure { try await s3.put([1], to: S3Location("s3://b/k")) }
    #expect(error.description.hasPrefix("can't write s3://b/k: the answer has no ETag: check"))
    #expect(server.requests.count == 1)
  }
}
