import AsyncHTTPClient
import Crypto
import FoundationEssentials
import Glibc
import NIOCore
import NIOHTTP1
import Synchronization

// Reads objects, and verifies the checksum of those that this client has written.
extension S3Client {
  /// Describes an object. `nil`: the bucket has no such key.
  @concurrent package func head(_ location: S3Location) async throws -> S3Object? {
    do { return try await describe(location).object } catch let error as CloudError
      where error.code == "NoSuchKey"
    {
      return nil
    }
  }

  /// Reads up to 64 MiB of an object. A range is cut at the end of the object.
  /// - Throws: `.notFound` if the bucket has no such key.
  @concurrent package func get(_ location: S3Location, range: Range<Int64>? = nil) async throws -> [UInt8] {
    if range?.isEmpty == true { return [] }
    var call = S3Call("GET", location)
    call.headers["range"] = range.map(Self.header(for:))
    call.size = min(range.map { Int64($0.count) } ?? options.partSize, options.partSize)
    return try await retrying(call) {
      let response: CloudResponse
      do { response = try await send(call) } catch let error as CloudError where error.status == 416 {
        return []
      }
      if let range {
        // A server may ignore the range.
        return Array(
          response.body.dropFirst(response.status == 206 ? 0 : Int(range.lowerBound)).prefix(range.count)
        )
      }
      if let storedChecksum = PartChecksum(in: response, size: Int64(response.body.count)),
        storedChecksum != PartChecksum(of: response.body, partSize: storedChecksum.partSize)
      {
        throw PartChecksum.mismatch
      }
      return response.body
    }
  }

  /// Writes an object into a file, which it creates or replaces. After an error, the file is incomplete.
  ///
  /// A part whose connection breaks continues at its next byte. The call writes the file on the caller's task
  /// executor, so prefer one that may block.
  /// - Throws: `.notFound` if the bucket has no such key. `.corrupt` if the content doesn't match its checksum.
  @discardableResult @concurrent
  package func download(_ location: S3Location, toFile path: String) async throws -> S3Object {
    let (object, storedChecksum) = try await describe(location)
    let file = try TransferFile(path, flags: O_WRONLY | O_CREAT | O_TRUNC)
    let partSize =
      storedChecksum?.partSize ?? PartChecksum.partSize(for: object.size, preferred: options.partSize)
    // The condition keeps parts of different versions out of one file.
    let call = S3Call(
      "GET",
      location,
      headers: object.etag.isEmpty ? [:] : ["if-match": "\"\(object.etag)\""]
    )
    let ranges = PartChecksum.parts(of: object.size, partSize: partSize)
    let digests = try await ranges.concurrentMap(atMost: options.parallelParts) { range in
      try await self.receive(
        IncomingPart(file: file, range: range, isHashed: storedChecksum != nil),
        by: call
      )
    }
    if let storedChecksum, storedChecksum != PartChecksum(partSize: partSize, digests: digests) {
      throw call.explain(PartChecksum.mismatch)
    }
    return object
  }

  private func receive(_ part: IncomingPart, by call: S3Call) async throws -> SHA256Digest {
    try await retrying(call) {
      let remainingBytes = part.remainingRange
      guard !remainingBytes.isEmpty else { return }
      var call = call
      call.headers["range"] = Self.header(for: remainingBytes)
      call.size = Int64(remainingBytes.count)
      try await send(call) { response in
        guard response.status == .partialContent || remainingBytes.lowerBound == 0 else {
          throw IncomingPart.wrongRange
        }
        for try await chunk in response.body { try chunk.withUnsafeReadableBytes(part.append) }
      }
      guard part.remainingRange.isEmpty else { throw CloudError(.unreachable, "the answer ended early") }
    }
    return part.digest
  }

  func describe(_ location: S3Location) async throws -> (object: S3Object, checksum: PartChecksum?) {
    let call = S3Call("HEAD", location)
    return try await retrying(call) {
      let response = try await sendExplained(head: call)
      guard let size = response.headers["content-length"].flatMap({ Int64($0) }), size >= 0 else {
        throw CloudError(.invalid, "the answer has no size", status: response.status)
      }
      let etag = response.headers["etag"]?.filter { $0 != "\"" } ?? ""
      let modified = response.headers["last-modified"].flatMap(Date.init(header:))
      return (
        S3Object(key: location.key, size: size, etag: etag, modified: modified),
        PartChecksum(in: response, size: size)
      )
    }
  }

  /// Sends HEAD. If that is rejected, GET finds the reason, because an answer to HEAD has no body.
  private func sendExplained(head call: S3Call) async throws -> CloudResponse {
    do { return try await send(call) } catch var error as CloudError
      where error.status != nil && !error.isTransient
    {
      do {
        _ = try await send(S3Call("GET", call.location, headers: ["range": Self.header(for: 0..<1)]))
      } catch let reason as CloudError where reason.status == 416 {
        // The object is empty.
      }
      // GET may have corrected the region or the credentials.
      guard error.status == 404 else { return try await send(call) }
      // SeaweedFS answers GET for a prefix without its slash.
      error.code = "NoSuchKey"
      throw error
    }
  }

  private static func header(for range: Range<Int64>) -> String {
    "bytes=\(range.lowerBound)-\(range.upperBound - 1)"
  }
}

/// A part of a download. It keeps its progress from one request to the next.
private final class IncomingPart: Sendable {
  static let wrongRange = CloudError(.invalid, "the server doesn't support ranges")

  private let file: TransferFile
  private let isHashed: Bool
  private let progress: Mutex<(remainingRange: Range<Int64>, hash: SHA256)>

  init(file: TransferFile, range: Range<Int64>, isHashed: Bool) {
    self.file = file
    self.isHashed = isHashed
    progress = Mutex((range, SHA256()))
  }

  var remainingRange: Range<Int64> { progress.withLock { $0.remainingRange } }
  var digest: SHA256Digest { progress.withLock { $0.hash.finalize() } }

  func append(_ bytes: UnsafeRawBufferPointer) throws {
    try progress.withLock { progress in
      guard bytes.count <= progress.remainingRange.count else { throw Self.wrongRange }
      try file.write(bytes, at: progress.remainingRange.lowerBound)
      if isHashed { progress.hash.update(bufferPointer: bytes) }
      progress.remainingRange = progress.remainingRange.dropFirst(bytes.count)
    }
  }
}

extension Date {
  /// Reads a date of HTTP, such as `Wed, 07 Oct 2009 17:50:00 GMT`.
  fileprivate init?(header text: String) {
    let months: [Substring] = [
      "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]
    let words = text.split(separator: " ")
    guard words.count == 6, let month = months.firstIndex(of: words[2]) else { return nil }
    try? self.init(
      "\(words[3])-\(month < 9 ? "0" : "")\(month + 1)-\(words[1])T\(words[4])Z",
      strategy: .iso8601
    )
  }
}
