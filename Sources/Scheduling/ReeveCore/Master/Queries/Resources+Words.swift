import ReeveModel

extension ResourceSet {
  /// The amounts as part of a sentence.
  var words: String { ([standard.words] + custom.map(\.text)).joined(separator: ", ") }
}

extension Resources {
  /// A text for users.
  var words: String {
    var parts = [
      Quantity.words(cpuMillis: cpuMillis), "\(Quantity.text(bytes: memory)) of memory",
    ]
    if disk > 0 { parts.append("\(Quantity.text(bytes: disk)) of disk") }
    return parts.joined(separator: ", ")
  }
}
