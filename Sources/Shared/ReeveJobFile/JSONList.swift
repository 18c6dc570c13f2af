package import ReeveModel

/// Reads a JSON list. Strings are unescaped, and other elements are compact JSON.
/// - Parameters:
///   - bytes: the file.
///   - field: the field that refusals name.
/// - Returns: one string per element.
/// - Throws: a refusal whose message begins with the position.
package func readJSONList(_ bytes: [UInt8], field: String) throws(Refusal) -> PackedStrings {
  let document: Document
  do throws(Refusal) { document = try JSONParser.parse(bytes) } catch {
    throw Refusal(error.code, field: field, error.message, hint: error.hint)
  }
  guard document.kind(0) == .array else {
    throw document.refusal(
      .invalid,
      at: 0,
      field: field,
      "expected a list",
      hint: "use a form such as [\"a\", \"b\"]"
    )
  }
  var values = PackedStrings()
  for (_, value) in document.children(of: 0) { values.append(document.written(value)) }
  return values
}
