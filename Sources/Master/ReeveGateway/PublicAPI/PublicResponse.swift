package import SwiftProtobuf
import Synchronization

/// A response of the public API. Its JSON is encoded once, even if a thousand streams send it.
package final class PublicResponse: Sendable {
  package let message: any Message
  private let cachedEncoding = Mutex<[UInt8]?>(nil)

  package init(_ message: any Message) { self.message = message }

  /// Keys of maps are sorted, so that an unchanged resource keeps its ETag.
  var json: [UInt8] {
    get throws {
      if let json = cachedEncoding.withLock({ $0 }) { return json }
      var options = JSONEncodingOptions()
      options.useDeterministicOrdering = true
      let json: [UInt8] = try message.jsonUTF8Bytes(options: options)
      cachedEncoding.withLock { $0 = json }
      return json
    }
  }
}
