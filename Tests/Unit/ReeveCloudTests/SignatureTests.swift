import Foundation
import ReeveCloud
import Testing

/// The values are the examples in the S3 API Reference ("Signature Calculations for the Authorization Header") and in
/// the test suite of SigV4.
@Suite("SigV4") struct SignatureTests {
  private static let empty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

  private func signature(ofS3 request: CloudRequest) throws -> Substring? {
    let keys = AWSCredentials(
      accessKey: "AKIAIOSFODNN7EXAMPLE",
      secretKey: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"
    )
    var request = request
    request.url = "https://examplebucket.s3.amazonaws.com" + request.url
    request.headers = ["x-amz-content-sha256": Self.empty] + request.headers
    return try SignatureV4(credentials: keys, service: "s3", region: "us-east-1")
      .sign(request, at: Date("2013-05-24T00:00:00Z", strategy: .iso8601)).headers["authorization"]?.suffix(
        64
      )
  }

  @Test func `requests to S3 have the published signatures`() throws {
    let get = CloudRequest("GET", "/test.txt", headers: ["range": "bytes=0-9"])
    #expect(try signature(ofS3: get) == "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41")
    let headers = [
      "date": "Fri, 24 May 2013 00:00:00 GMT", "x-amz-storage-class": "REDUCED_REDUNDANCY",
      "x-amz-content-sha256": "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072",
    ]
    let put = CloudRequest("PUT", "/test%24file.text", headers: headers)
    #expect(try signature(ofS3: put) == "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd")
    let lifecycle = CloudRequest("GET", "/?lifecycle")
    #expect(
      try signature(ofS3: lifecycle) == "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"
    )
    let list = CloudRequest("GET", "/?prefix=J&max-keys=2")
    #expect(try signature(ofS3: list) == "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7")
  }

  @Test func `a form has the published authorization`() throws {
    let keys = AWSCredentials(accessKey: "AKIDEXAMPLE", secretKey: "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY")
    let headers = ["content-type": "application/x-www-form-urlencoded"]
    let request = CloudRequest(
      "POST",
      "https://example.amazonaws.com",
      headers: headers,
      body: Array("Param1=value1".utf8)
    )
    let signed = try SignatureV4(credentials: keys, service: "service", region: "us-east-1")
      .sign(request, at: Date("2015-08-30T12:36:00Z", strategy: .iso8601))
    #expect(
      signed.headers["authorization"]
        == "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, "
        + "SignedHeaders=content-type;host;x-amz-date, "
        + "Signature=ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a"
    )
  }

  @Test func `a session token is sent and signed, and never printed`() throws {
    let keys = AWSCredentials(accessKey: "key", secretKey: "secret", sessionToken: "token")
    let signed = try SignatureV4(credentials: keys, service: "ec2", region: "eu-west-1")
      .sign(CloudRequest("GET", "https://example.com:443/"), at: .now)
    #expect(signed.headers["x-amz-security-token"] == "token" && signed.headers["host"] == "example.com")
    #expect(signed.headers["authorization"]?.contains("x-amz-date;x-amz-security-token,") == true)
    #expect("\(keys)" == "key")
  }
}
