import CZlib
import CZstd
import Crypto
import HTTPTypes
import Hummingbird
import NIOCore

/// A complete response body, compressed if the client supports that, and omitted if unchanged.
struct Content: ResponseGenerator {
  let bytes: [UInt8]
  var type = "application/json"

  /// Smaller bodies fit into one or two packets without compression.
  private static let packedFrom = 1_400

  func response(from request: Request, context: some RequestContext) -> Response {
    // Clients must revalidate the content before each use, because it may have changed. Shared caches must
    // not store it.
    var headers: HTTPFields = [
      .contentType: type, .cacheControl: "private, no-cache", .vary: "accept, accept-encoding",
    ]
    if request.method == .get {
      let tag = "\"\(SHA256.hash(data: bytes).prefix(12).map { String($0, radix: 36) }.joined())\""
      headers[.eTag] = tag
      if request.headers[.ifNoneMatch]?.contains(tag) == true {
        return Response(status: .notModified, headers: headers)
      }
    }
    var body: ByteBuffer?
    if bytes.count >= Self.packedFrom {
      let accepted = Self.acceptedEncodings(in: request.headers[.acceptEncoding] ?? "")
      if accepted.contains("zstd") {
        body = zstd
        headers[.contentEncoding] = "zstd"
      } else if accepted.contains("gzip"), let gzip {
        body = gzip
        headers[.contentEncoding] = "gzip"
      }
    }
    return Response(
      status: .ok,
      headers: headers,
      body: ResponseBody(byteBuffer: body ?? ByteBuffer(bytes: bytes))
    )
  }

  /// The encodings in an `Accept-Encoding` header, without those that `q=0` excludes.
  private static func acceptedEncodings(in header: String) -> [Substring] {
    header.lowercased().filter { $0 != " " }.split(separator: ",").compactMap { item in
      let parts = item.split(separator: ";q=")
      return parts.count == 2 && Double(parts[1]) == 0 ? nil : parts.first
    }
  }

  /// `nil`: zlib has no memory.
  private var gzip: ByteBuffer? {
    var stream = z_stream()
    // The largest window, plus 16 for the format of gzip.
    let window: Int32 = MAX_WBITS + 16
    let memoryLevel: Int32 = 8
    let size: Int32 = Int32(MemoryLayout<z_stream>.size)
    // zlib keeps the address of the stream.
    return withUnsafeMutablePointer(to: &stream) { stream in
      guard
        deflateInit2_(
          stream,
          Z_BEST_SPEED,
          Z_DEFLATED,
          window,
          memoryLevel,
          Z_DEFAULT_STRATEGY,
          ZLIB_VERSION,
          size
        ) == Z_OK
      else { return nil }
      defer { deflateEnd(stream) }
      var buffer = ByteBuffer()
      var result = Z_OK
      buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: Int(deflateBound(stream, uLong(bytes.count))))
      { room in
        bytes.withUnsafeBufferPointer { input in
          stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
          stream.pointee.avail_in = uInt(clamping: input.count)
          stream.pointee.next_out = room.baseAddress?.assumingMemoryBound(to: UInt8.self)
          stream.pointee.avail_out = uInt(clamping: room.count)
          result = deflate(stream, Z_FINISH)
          return Int(stream.pointee.total_out)
        }
      }
      return result == Z_STREAM_END ? buffer : nil
    }
  }

  private var zstd: ByteBuffer {
    var buffer = ByteBuffer()
    buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: ZSTD_compressBound(bytes.count)) { room in
      bytes.withUnsafeBytes { ZSTD_compress(room.baseAddress, room.count, $0.baseAddress, $0.count, 1) }
    }
    return buffer
  }
}
