package import FoundationEssentials

/// An object or a prefix in a bucket.
package struct S3Location: Hashable, Sendable, CustomStringConvertible {
  package var bucket: String
  /// Empty: the whole bucket.
  package var key: String

  package init(bucket: String, key: String) {
    self.bucket = bucket
    self.key = key
  }

  /// Parses `s3://BUCKET/KEY`. The key isn't percent-encoded.
  /// - Throws: a `CloudError` if the URL is invalid.
  package init(_ url: String) throws {
    let parts = url.utf8.dropFirst("s3://".count).split(separator: 0x2f, omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    self.init(bucket: parts.first ?? "", key: parts.dropFirst().joined(separator: "/"))
    let isBucket = bucket.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-._".contains($0)) }
    // Some servers resolve such parts as in a path, and others don't.
    let isAmbiguous = parts.contains { $0 == "." || $0 == ".." } || parts.dropLast().contains("")
    guard url.hasPrefix("s3://"), !bucket.isEmpty, isBucket, !isAmbiguous else {
      throw CloudError(.invalid, "invalid S3 URL \"\(url)\"", hint: "write it as s3://BUCKET/PREFIX")
    }
  }

  /// Adds a path after exactly one slash. An empty path turns the location into a prefix.
  package func appending(_ path: String) -> S3Location {
    S3Location(bucket: bucket, key: key.isEmpty ? path : "\(key.withoutFinalSlash)/\(path)")
  }

  package var description: String { "s3://\(bucket)/\(key)" }
}

/// A version of an object.
package struct S3Object: Hashable, Sendable {
  package var key: String
  /// Bytes.
  package var size: Int64
  /// A text that changes with the content, without its quotes.
  package var etag: String
  package var modified: Date?

  /// Consoles create empty objects with a final slash to show folders.
  package var isFolderMarker: Bool { key.hasSuffix("/") }
}

/// The limits of an `S3Client`.
package struct S3Options: Sendable {
  /// The retries of each request. A transfer has one request for each part.
  package var retry = RetryPolicy(base: .milliseconds(400))
  /// A request fails after this time without progress.
  package var stall = Duration.seconds(15)
  /// Larger files move in parts of this many bytes. S3 requires at least 5 MiB.
  package var partSize: Int64 = 16 << 20
  /// The number of requests that one call runs at a time.
  package var parallelParts = 4

  package init() {}
}
