import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Names of inputs in S3") struct ObjectNameTests {
  private func name(_ text: String) throws -> DataName { try DataName(parsing: text, of: JobID("job")) }

  @Test func `a URL names an object, a prefix or a bucket`() throws {
    for (url, isPrefix) in [("s3://b/a:b/c d", false), ("s3://b/a/", true), ("s3://b/", true)] {
      let name = try name(url)
      #expect(name.isObject && !name.isImage && name.isPrefix == isPrefix && name.url == url)
      #expect(DataName.set(of: url, in: JobID("job")) == "s3://b")
    }
    #expect(try name("s3://b") == name("s3://b/"))
    #expect(try !name("s3:file").isObject)
  }

  @Test func `a version survives the wire, and users can't name it`() throws {
    let stored = try DataName(key: "a/b", version: "W/e 1-2", foundFor: name("s3://b/a/"))
    #expect(stored.description == "s3://b@We1-2/a/b" && stored.url == "s3://b/a/b" && stored.path == "a/b")
    #expect(try DataName(parsing: stored.description) == stored)
    #expect(throws: Refusal.self) { try name(stored.description) }
  }

  @Test(arguments: ["a/../b", "a/./b", "a//b", "/a", "a/..\\b", "a/../", "/", "a\nb", ".messages"])
  func `a key that could lead elsewhere is rejected, also from a listing`(key: String) throws {
    #expect(throws: Refusal.self) { try name("s3://b/\(key)") }
    #expect(throws: Refusal.self) { try DataName(key: key, version: "1", foundFor: name("s3://b/")) }
  }

  @Test(arguments: ["s3://", "s3:///key", "s3://../key", "s3://%{value}/key", "s3://b?x/key"])
  func `an invalid bucket is rejected`(url: String) { #expect(throws: Refusal.self) { try name(url) } }
}
