import CWeb

/// The files of the web page.
enum WebFiles {
  /// Files by name, such as `index.html`.
  static let all: [String: [UInt8]] = {
    var contentByName: [String: [UInt8]] = [:]
    while let file = reeve_web_file(contentByName.count)?.pointee {
      contentByName[String(cString: file.name)] = Array(
        UnsafeBufferPointer(start: file.bytes, count: file.size)
      )
    }
    return contentByName
  }()
}
