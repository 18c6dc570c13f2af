import AsyncHTTPClient

/// A request to S3, before it has an endpoint and a signature.
struct S3Call: Sendable {
  var method: String
  var location: S3Location
  var query: [String: String] = [:]
  var headers: [String: String] = [:]
  var body: [UInt8] = []
  /// A body that is read while it is sent. Its digest must be in `headers`.
  var part: UploadBody?
  /// The bytes that the call moves, which extend its time limit.
  var size: Int64 = 0
  /// The factor for the time that the server may be silent.
  var timeoutFactor = 1

  init(
    _ method: String,
    _ location: S3Location,
    query: [String: String] = [:],
    headers: [String: String] = [:]
  ) {
    self.method = method
    self.location = location
    self.query = query
    self.headers = headers
  }

  /// A listing goes to the bucket, and has the location's key in its query.
  var isListing: Bool { query["list-type"] != nil }

  /// Adds the object and the next step to an error.
  func explain(_ error: CloudError) -> CloudError {
    let (verb, permission) =
      switch method {
      case "PUT", "POST": ("write", "s3:PutObject")
      case "DELETE": ("delete", "s3:DeleteObject")
      default: isListing ? ("list", "s3:ListBucket") : ("read", "s3:GetObject and s3:ListBucket")
      }
    var error = error
    if error.code == "NoSuchBucket" {
      error.message = "bucket \"\(location.bucket)\" not found"
      error.hint = "create the bucket, or correct its name"
    } else if error.cause == .denied {
      error.message = "access denied (\(error.code ?? "HTTP status 403"))"
      error.hint = "allow \(permission) for the credentials of this machine"
    } else if error.code == "NoSuchKey" {
      error.message = "object not found"
      error.hint = "check its key"
    } else if error.status == 412, headers["if-match"] != nil {
      error.cause = .invalid
      error.message = "the object was replaced meanwhile"
      error.hint = "try again"
    } else if error.cause == .alreadyExists {
      error.message = "the object already exists"
    } else if error.cause == .busy {
      error.hint = "check the server, or try again later"
    } else if error.status != nil, error.code == nil {
      error.hint = "check that AWS_ENDPOINT_URL_S3 names an S3 server"
    }
    error.message = "can't \(verb) \(location): \(error.message)"
    return error
  }
}
