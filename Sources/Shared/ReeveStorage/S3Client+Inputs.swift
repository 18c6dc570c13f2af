package import ReeveCloud
package import ReeveModel

extension S3Client {
  /// The objects of an input, including folder markers.
  ///
  /// If there are more than `Limits.dataNames`, the list is cut. It keeps one too many, so that callers notice this.
  package func objects(of input: DataName) async throws -> [S3Object] {
    let location = try S3Location(input.url)
    if input.isPrefix { return try await list(location, limit: Limits.dataNames + 1) }
    return try await head(location).map { [$0] } ?? []
  }
}

extension DataName {
  /// Names the present version of an object.
  package init(_ object: S3Object, foundFor input: DataName) throws(Refusal) {
    try self.init(key: object.key, version: "\(object.etag)-\(object.size)", foundFor: input)
  }
}
