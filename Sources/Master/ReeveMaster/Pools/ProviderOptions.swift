import ReeveJobFile
import ReeveModel

/// Reads the `options` of a pool with a built-in provider. Unknown keys and wrong types are errors.
struct ProviderOptions {
  private let document: Document
  private let path: String

  /// - Parameters:
  ///   - json: The options. Empty: none.
  ///   - keys: The keys that the provider knows.
  ///   - path: The start of the names of fields in errors, such as `pools[0].`.
  /// - Throws: A refusal if the options aren't an object, or have another key.
  init(_ json: String, keys: [String], at path: String) throws(Refusal) {
    guard let document = try? JSONParser.parse(Array((json.isEmpty ? "{}" : json).utf8)),
      document.kind(0) == .object
    else {
      let hint = "use a JSON object with these keys: \(keys.joined(separator: ", "))"
      throw Refusal(.invalid, field: path + "options", "invalid options \(json.quoted)", hint: hint)
    }
    self.document = document
    self.path = path
    for name in document.children(of: 0).map({ document.string($0.key) }) where !keys.contains(name) {
      throw Refusal(
        .unknownKey,
        field: field(name),
        "unknown option \(name.quoted)",
        hint: suggestion(for: name, among: keys) ?? "use one of: \(keys.joined(separator: ", "))"
      )
    }
  }

  func has(_ key: String) -> Bool { document.member(key, of: 0) != nil }

  /// The name of an option in errors.
  func field(_ key: String) -> String { "\(path)options.\(key)" }

  /// A text or a number. `nil`: the key is missing.
  func text(_ key: String) throws(Refusal) -> String? {
    guard let node = document.member(key, of: 0) else { return nil }
    return try text(node, of: key)
  }

  /// A list of texts, or a single one.
  func texts(_ key: String) throws(Refusal) -> [String] {
    guard let node = document.member(key, of: 0) else { return [] }
    let items = document.kind(node) == .array ? document.children(of: node).map(\.value) : [node]
    return try items.map { item throws(Refusal) in try text(item, of: key) }
  }

  /// `nil`: the key is missing.
  func flag(_ key: String) throws(Refusal) -> Bool? {
    guard let node = document.member(key, of: 0) else { return nil }
    guard document.kind(node) == .bool else { throw invalidValue(node, of: key, use: "true or false") }
    return document.string(node) == "true"
  }

  /// An object whose values are texts.
  func pairs(_ key: String) throws(Refusal) -> [String: String] {
    guard let node = document.member(key, of: 0) else { return [:] }
    guard document.kind(node) == .object else {
      throw invalidValue(node, of: key, use: "an object, such as {team: physics}")
    }
    var pairs: [String: String] = [:]
    for (name, value) in document.children(of: node) {
      pairs[document.string(name)] = try text(value, of: key)
    }
    return pairs
  }

  /// The error for an option. Its hint is "use" and `validForm`.
  func invalid(_ key: String, _ message: String, use validForm: String) -> Refusal {
    Refusal(.invalid, field: field(key), message, hint: "use \(validForm)")
  }

  private func text(_ node: Int, of key: String) throws(Refusal) -> String {
    guard [.string, .number, .bool].contains(document.kind(node)) else {
      throw invalidValue(node, of: key, use: "a single text or number")
    }
    return document.string(node)
  }

  private func invalidValue(_ node: Int, of key: String, use validForm: String) -> Refusal {
    invalid(key, "invalid value \(document.written(node).quoted) for the option \(key)", use: validForm)
  }
}
