// Objects in S3 are inputs of tasks, so that agents fetch and cache them like other data.
//
// The set is `s3://BUCKET`, which no job can have, and the path is the key. A path that ends with a slash stands for
// all objects below it. In a node's store, the set is `s3://BUCKET@VERSION`, so that a changed object is a new file.
extension DataName {
  private static let scheme = "s3://"
  private static let slash = UInt8(ascii: "/")

  /// Whether a text has the form of an S3 URL.
  package static func isObject(_ text: String) -> Bool { text.utf8.starts(with: scheme.utf8) }

  /// Whether the name is that of an object or a prefix in S3.
  package var isObject: Bool { Self.isObject(set) }

  /// Parses `s3://BUCKET/KEY` or `s3://BUCKET/PREFIX/`. Users can't name a version.
  init(object url: String, allowsVersion: Bool = false, field: String) throws(Refusal) {
    let set = Self.set(ofObject: url)
    let bucket = set.dropFirst(Self.scheme.count)
    let signs = allowsVersion ? "-._@" : "-._"
    guard bucket.first?.isLetter == true || bucket.first?.isNumber == true,
      bucket.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0)) })
    else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid bucket in \(url.quoted)",
        hint: "write s3://BUCKET/KEY or s3://BUCKET/PREFIX/, with placeholders only after the bucket"
      )
    }
    let key = String(decoding: url.utf8.dropFirst(set.utf8.count + 1), as: UTF8.self)
    if !key.isEmpty {
      let isPrefix = key.utf8.last == Self.slash
      try Self.validate(
        key: String(decoding: key.utf8.dropLast(isPrefix ? 1 : 0), as: UTF8.self),
        field: field
      )
    }
    self.set = set
    path = key.isEmpty ? "/" : key
  }

  /// Names a version of an object that was found for `input`.
  /// - Throws: a refusal if the key can't be a path in a sandbox.
  package init(key: String, version: String, foundFor input: DataName) throws(Refusal) {
    try Self.validate(key: key, field: "inputs")
    set = "\(input.bucketURL)@\(version.filter { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })"
    path = key
  }

  private static func validate(key: String, field: String) throws(Refusal) {
    try validate(path: key, field: field)
    // Some servers read a backslash as a slash, which would lead out of an allowed prefix.
    guard !key.utf8.contains(UInt8(ascii: "\\")), key != TaskTemplate.messagesFile else {
      throw Refusal(
        .invalid,
        field: field,
        "the key \(key.quoted) can't be a file in a sandbox",
        hint: "use a key without backslashes that isn't \(TaskTemplate.messagesFile)"
      )
    }
  }

  static func set(ofObject url: String) -> String {
    scheme + String(decoding: url.utf8.dropFirst(scheme.count).prefix { $0 != slash }, as: UTF8.self)
  }

  /// Whether the name stands for all objects below a prefix.
  package var isPrefix: Bool { path.utf8.last == Self.slash }

  /// The URL of an object or a prefix, without a version.
  package var url: String { "\(bucketURL)/\(key)" }

  private var bucketURL: Substring { self.set.prefix { $0 != "@" } }

  /// Empty: the whole bucket.
  var key: String { path == "/" ? "" : path }
}
