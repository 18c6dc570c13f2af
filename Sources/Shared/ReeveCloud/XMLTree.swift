import CExpat

/// An XML element with its text and its children. Attributes and namespaces are ignored.
package struct XMLTree: Sendable, Equatable {
  package let name: String
  package var text = ""
  package var children: [XMLTree] = []

  /// The first child with this name.
  package subscript(name: String) -> XMLTree? { children.first { $0.name == name } }

  /// All children with this name.
  package func all(_ name: String) -> [XMLTree] { children.filter { $0.name == name } }

  /// The text at the end of a path of children. `nil`: the path doesn't exist.
  package func text(_ path: String...) -> String? { path.reduce(Optional(self)) { $0?[$1] }?.text }

  /// The first element with this name at any depth, including this one.
  package func first(named name: String) -> XMLTree? {
    if self.name == name { return self }
    for child in children {
      if let descendant = child.first(named: name) { return descendant }
    }
    return nil
  }
}

extension XMLTree {
  /// Reads the root element of a document.
  /// - Throws: a `CloudError` if the document is malformed or nested too deeply.
  package init(parsing bytes: [UInt8]) throws {
    guard let parser = XML_ParserCreate(nil) else { throw CloudError(.corrupt, "no memory to read XML") }
    defer { XML_ParserFree(parser) }
    let builder = XMLTreeBuilder(parser: parser)
    XML_SetUserData(parser, Unmanaged.passUnretained(builder).toOpaque())
    XML_SetStartElementHandler(parser) { builder, name, _ in
      if let name { XMLTreeBuilder.at(builder)?.open(String(cString: name)) }
    }
    XML_SetEndElementHandler(parser) { builder, _ in XMLTreeBuilder.at(builder)?.close() }
    XML_SetCharacterDataHandler(parser) { builder, text, count in
      XMLTreeBuilder.at(builder)?.append(UnsafeRawBufferPointer(start: text, count: Int(count)))
    }
    // S3 sends spaces before the document while it completes an upload.
    let status = bytes.drop { $0 <= UInt8(ascii: " ") }.withUnsafeBytes {
      XML_Parse(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(clamping: $0.count), 1)
    }
    guard status == XML_STATUS_OK, let root = builder.root else {
      let reason = XML_ErrorString(XML_GetErrorCode(parser)).map { String(cString: $0) } ?? "unknown error"
      throw CloudError(.corrupt, "the answer isn't valid XML (\(reason))", hint: "check the endpoint's URL")
    }
    self = root
  }
}

/// Collects the events of expat.
private final class XMLTreeBuilder {
  /// Trees are searched and freed by recursion.
  private static let depthMax = 64

  private let parser: XML_Parser
  private var openElements: [XMLTree] = []
  private(set) var root: XMLTree?

  init(parser: XML_Parser) { self.parser = parser }

  static func at(_ pointer: UnsafeMutableRawPointer?) -> XMLTreeBuilder? {
    pointer.map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
  }

  func open(_ name: String) {
    openElements.append(XMLTree(name: name))
    if openElements.count > Self.depthMax { XML_StopParser(parser, 0) }
  }

  func append(_ bytes: UnsafeRawBufferPointer) {
    guard let last = openElements.indices.last else { return }
    openElements[last].text += String(decoding: bytes, as: UTF8.self)
  }

  func close() {
    guard let element = openElements.popLast() else { return }
    if let last = openElements.indices.last {
      openElements[last].children.append(element)
    } else {
      root = element
    }
  }
}
