import Crypto
import Glibc

// Writes objects. The signature of each request covers the SHA-256 of its body.
// AWS verifies it. SeaweedFS doesn't, so there only a download notices damage.
extension S3Client {
  /// Some servers are silent while they join the parts of an upload.
  private static let completionTimeoutFactor = 8

  /// Writes a small object.
  /// - Throws: `.alreadyExists` if `ifAbsent` is set and the object exists.
  @concurrent package func put(_ bytes: [UInt8], to location: S3Location, ifAbsent: Bool = false) async throws
  {
    let size = Int64(bytes.count)
    let checksum = PartChecksum(
      of: bytes,
      partSize: PartChecksum.partSize(for: size, preferred: options.partSize)
    )
    var call = S3Call("PUT", location, headers: [PartChecksum.header: checksum.text])
    call.body = bytes
    call.size = size
    try await publish(call, checksum, ifAbsent: ifAbsent)
  }

  /// Writes the bytes that a file has at the start of the call. The object appears completely or not at all.
  ///
  /// The call reads the file on the caller's task executor, so prefer one that may block.
  /// - Throws: `.alreadyExists` if `ifAbsent` is set and the object exists.
  @concurrent package func upload(file path: String, to location: S3Location, ifAbsent: Bool = false)
    async throws
  {
    let file = try TransferFile(path, flags: O_RDONLY | O_NONBLOCK)
    let size = try file.size()
    let partSize = PartChecksum.partSize(for: size, preferred: options.partSize)
    let ranges = PartChecksum.parts(of: size, partSize: partSize)
    let digests = try await ranges.concurrentMap(atMost: options.parallelParts) { try file.digest(of: $0) }
    let checksum = PartChecksum(partSize: partSize, digests: digests)
    var calls = zip(ranges, digests).map { range, digest in
      var call = S3Call("PUT", location, headers: ["x-amz-content-sha256": digest.hexadecimal])
      call.part = UploadBody(file: file, range: range)
      call.size = Int64(range.count)
      return call
    }
    guard calls.count == 1 else { return try await upload(calls, to: location, checksum, ifAbsent: ifAbsent) }
    calls[0].headers[PartChecksum.header] = checksum.text
    try await publish(calls[0], checksum, ifAbsent: ifAbsent)
  }

  private func upload(_ parts: [S3Call], to location: S3Location, _ checksum: PartChecksum, ifAbsent: Bool)
    async throws
  {
    let start = S3Call(
      "POST",
      location,
      query: ["uploads": ""],
      headers: [PartChecksum.header: checksum.text]
    )
    let answer = try await retrying(start) {
      try XMLTree(await send(start), root: "InitiateMultipartUploadResult")
    }
    let upload = ["uploadId": answer.text("UploadId") ?? ""]
    do {
      let entries = try await Array(zip(1..., parts)).concurrentMap(atMost: options.parallelParts) {
        number,
        part in
        var call = part
        call.query = upload.merging(["partNumber": "\(number)"]) { $1 }
        let etag = try await self.perform(call).headers["etag"] ?? ""
        return "<Part><PartNumber>\(number)</PartNumber><ETag>\(etag)</ETag></Part>"
      }
      var end = S3Call("POST", location, query: upload, headers: ["content-type": "application/xml"])
      end.body = Array("<CompleteMultipartUpload>\(entries.joined())</CompleteMultipartUpload>".utf8)
      end.timeoutFactor = Self.completionTimeoutFactor
      try await publish(end, checksum, ifAbsent: ifAbsent)
    } catch {
      // Parts cost money until they are removed. The new task also runs if this one is cancelled.
      _ = await Task { try await send(S3Call("DELETE", location, query: upload)) }.result
      throw error
    }
  }

  /// Sends the call that makes an object visible.
  private func publish(_ call: S3Call, _ checksum: PartChecksum, ifAbsent: Bool) async throws {
    // S3 would create the bucket.
    guard !call.location.key.isEmpty else { throw CloudError(.invalid, "\(call.location) names no object") }
    var call = call
    var tries = 0
    if ifAbsent { call.headers["if-none-match"] = "*" }
    do {
      try await retrying(call) {
        tries += 1
        let response = try await send(call)
        if call.method == "POST" {
          _ = try XMLTree(response, root: "CompleteMultipartUploadResult")
        } else if response.headers["etag"] == nil {
          // A web server or a login page may answer with 200 and store nothing.
          throw CloudError(.invalid, "the answer has no ETag", status: response.status)
        }
      }
    } catch let error as CloudError where tries > 1 && [.alreadyExists, .notFound].contains(error.cause) {
      // An earlier try may have succeeded, although its answer was lost.
      guard try await describe(call.location).checksum == checksum else { throw error }
    }
  }
}
