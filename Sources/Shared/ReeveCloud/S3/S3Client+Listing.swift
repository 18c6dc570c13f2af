import FoundationEssentials

// Lists and deletes objects.
extension S3Client {
  /// Lists the objects whose keys start with the key of `prefix`. At most `limit` are returned.
  @concurrent package func list(_ prefix: S3Location, limit: Int = .max) async throws -> [S3Object] {
    var objects: [S3Object] = []
    try await pages(of: prefix) { page in
      objects += page.all("Contents").map(S3Object.init)
      return objects.count < limit
    }
    return Array(objects.prefix(limit))
  }

  /// Lists the names after `parent` and a slash that have objects below them.
  @concurrent package func directories(under parent: S3Location) async throws -> [String] {
    let prefix = parent.appending("")
    var names: [String] = []
    try await pages(of: prefix, query: ["delimiter": "/"]) { page in
      names += page.all("CommonPrefixes").compactMap { $0.text("Prefix") }.map {
        String(decoding: $0.utf8.dropFirst(prefix.key.utf8.count).dropLast(), as: UTF8.self)
      }
      return true
    }
    return names
  }

  /// Deletes an object. A missing one is no error.
  @concurrent package func delete(_ location: S3Location) async throws {
    // S3 would delete the bucket.
    guard !location.key.isEmpty else { throw CloudError(.invalid, "\(location) names no object") }
    do { try await perform(S3Call("DELETE", location)) } catch let error as CloudError
      where error.code == "NoSuchKey"
    {
      // Google reports a missing object, unlike AWS.
    }
  }

  /// Deletes all objects after `parent` and a slash. Each takes a request, because Google has no call for many.
  @concurrent package func deleteAll(under parent: S3Location) async throws {
    try await pages(of: parent.appending("")) { page in
      try await page.all("Contents").map(S3Object.init).concurrentMap(atMost: options.parallelParts) {
        try await self.delete(S3Location(bucket: parent.bucket, key: $0.key))
      }
      return true
    }
  }

  /// Passes each page of ListObjectsV2 to `body`, until it returns `false`.
  private func pages(
    of prefix: S3Location,
    query: [String: String] = [:],
    _ body: (XMLTree) async throws -> Bool
  ) async throws {
    var call = S3Call("GET", prefix, query: query.merging(["list-type": "2", "prefix": prefix.key]) { $1 })
    while true {
      let page = try await retrying(call) { try XMLTree(await send(call), root: "ListBucketResult") }
      guard try await body(page), page.text("IsTruncated") == "true" else { return }
      guard let token = page.text("NextContinuationToken"), token != call.query["continuation-token"] else {
        throw call.explain(CloudError(.invalid, "the server doesn't support ListObjectsV2"))
      }
      call.query["continuation-token"] = token
    }
  }
}

extension S3Object {
  fileprivate init(listed entry: XMLTree) {
    self.init(
      key: entry.text("Key") ?? "",
      size: entry.text("Size").flatMap { Int64($0) } ?? 0,
      etag: entry.text("ETag")?.filter { $0 != "\"" } ?? "",
      modified: entry.text("LastModified").flatMap { try? Date($0, strategy: .iso8601) }
    )
  }
}

extension XMLTree {
  /// Reads an answer of S3, which may be an error in spite of its status.
  init(_ response: CloudResponse, root: String) throws {
    try self.init(parsing: response.body)
    if name == "Error" { throw CloudError(response: response) }
    guard name == root else {
      throw CloudError(.invalid, "the answer has no \(root)", status: response.status)
    }
  }
}
