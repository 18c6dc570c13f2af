package import ReeveModel

/// Reads the criteria of a priority from YAML or JSON.
///
/// The keys are those of `CriteriaKey`, and unknown keys are errors. The result has passed every rule of
/// `PriorityCriteria.validate`.
/// - Throws: a refusal whose message begins with the position, and whose field is a path such as
///   `terms[2].per`.
package func readCriteria(_ bytes: [UInt8]) throws(Refusal) -> PriorityCriteria {
  let document = try Document.read(bytes)
  return try CriteriaReader(document: document).criteria()
}

/// Returns the keys that a file with criteria has.
package func criteriaKeys(in bytes: [UInt8]) throws(Refusal) -> [CriteriaKey] {
  let document = try Document.read(bytes)
  return CriteriaKey.allCases.filter { document.member($0.rawValue, of: 0) != nil }
}

/// The keys of criteria.
package enum CriteriaKey: String, CaseIterable {
  case terms, shares
}

/// The keys of a term.
package enum TermKey: String, CaseIterable {
  case term, label, weight, per, values, otherwise
}

private struct CriteriaReader {
  let document: Document

  func criteria() throws(Refusal) -> PriorityCriteria {
    guard document.kind(0) == .object else { throw invalidValue(0, "", "an object with a list \"terms\"") }
    var criteria = PriorityCriteria(terms: [])
    for (key, value) in document.children(of: 0) {
      switch CriteriaKey(rawValue: document.string(key)) {
      case .terms: criteria.terms = try terms(value)
      case .shares: criteria.shares = try numbers(value, "shares").map { .init(user: $0.0, share: $0.1) }
      case nil: throw unknown(key, document.string(key), CriteriaKey.allCases.map(\.rawValue))
      }
    }
    if document.member("terms", of: 0) == nil { criteria.terms = PriorityCriteria.plain.terms }
    try placed { () throws(Refusal) in try criteria.validate() }
    return criteria
  }

  private func terms(_ list: Int) throws(Refusal) -> [PriorityCriteria.WeightedFactor] {
    guard document.kind(list) == .array else {
      throw invalidValue(list, "terms", "a list, such as [{term: age, weight: 10, per: 1h}]")
    }
    var terms: [PriorityCriteria.WeightedFactor] = []
    for (_, node) in document.children(of: list) { terms.append(try term(node, "terms[\(terms.count)]")) }
    return terms
  }

  private func term(_ node: Int, _ path: String) throws(Refusal) -> PriorityCriteria.WeightedFactor {
    guard document.kind(node) == .object else {
      throw invalidValue(node, path, "an object, such as {term: age, weight: 10}")
    }
    for (key, _) in document.children(of: node) where TermKey(rawValue: document.string(key)) == nil {
      throw unknown(key, "\(path).\(document.string(key))", TermKey.allCases.map(\.rawValue))
    }
    let factor = try factor(node, path)
    let weight = try member(.weight, of: node).map { value throws(Refusal) in
      try number(value, "\(path).weight")
    }
    let per = try member(.per, of: node).map { value throws(Refusal) in
      try unit(value, of: factor, "\(path).per")
    }
    return PriorityCriteria.WeightedFactor(factor, weight: weight ?? 1, per: per)
  }

  private func factor(_ node: Int, _ path: String) throws(Refusal) -> PriorityCriteria.Factor {
    switch (member(.term, of: node), member(.label, of: node)) {
    case (let term?, nil):
      if let key = [TermKey.values, .otherwise].first(where: { member($0, of: node) != nil }) {
        throw document.refusal(
          .invalid,
          at: node,
          field: "\(path).\(key.rawValue)",
          "only a label term can have \(key.rawValue)",
          hint: "leave it out, or use \"label\" instead of \"term\""
        )
      }
      let word = document.string(term)
      guard let factor = PriorityCriteria.Factor.named.first(where: { $0.word == word }) else {
        let unknownFactor = PriorityCriteria.Factor.unknown(word)
        throw document.refusal(
          .invalid,
          at: term,
          field: "\(path).term",
          unknownFactor.message,
          hint: unknownFactor.hint
        )
      }
      return factor
    case (nil, let label?):
      let table = try member(.values, of: node).map { value throws(Refusal) in
        try numbers(value, "\(path).values")
      }
      let otherwise = try member(.otherwise, of: node).map { value throws(Refusal) in
        try number(value, "\(path).otherwise")
      }
      return .label(
        document.string(label),
        PriorityCriteria.LabelValues(
          table: (table ?? []).map { .init(word: $0.0, value: $0.1) },
          otherwise: otherwise ?? 0
        )
      )
    default:
      throw invalidValue(node, path, "either a \"term\" or a \"label\", such as {term: age} or {label: team}")
    }
  }

  private func member(_ key: TermKey, of node: Int) -> Int? { document.member(key.rawValue, of: node) }

  private func number(_ node: Int, _ path: String) throws(Refusal) -> Double {
    guard document.kind(node) == .number, let number = Double(document.string(node)) else {
      throw invalidValue(node, path, "a number, such as 10 or -0.5")
    }
    return number
  }

  /// Reads the unit of a term: a duration for factors that are times, otherwise a number.
  private func unit(_ node: Int, of factor: PriorityCriteria.Factor, _ path: String) throws(Refusal) -> Double
  {
    guard factor == .age || factor == .deadline, document.kind(node) == .string else {
      return try number(node, path)
    }
    do throws(Refusal) {
      return try Quantity.duration(document.string(node), field: path).seconds
    } catch {
      throw document.refusal(error.code, at: node, field: path, error.message, hint: error.hint)
    }
  }

  /// Reads an object of numbers, and sorts it by name.
  private func numbers(_ node: Int, _ path: String) throws(Refusal) -> [(String, Double)] {
    guard document.kind(node) == .object else {
      throw invalidValue(node, path, "an object of numbers, such as {imaging: 3}")
    }
    var numbers: [(String, Double)] = []
    for (key, value) in document.children(of: node) {
      let name = document.string(key)
      numbers.append((name, try number(value, "\(path).\(name)")))
    }
    return numbers.sorted { $0.0 < $1.0 }
  }

  /// Adds the position in the file to a refusal of `validate`.
  private func placed(_ validate: () throws(Refusal) -> Void) throws(Refusal) {
    do throws(Refusal) {
      try validate()
    } catch {
      throw document.refusal(
        error.code,
        at: node(of: error.field),
        field: error.field,
        error.message,
        hint: error.hint
      )
    }
  }

  private func node(of path: String) -> Int {
    path.split { $0 == "." || $0 == "[" || $0 == "]" }.reduce(0) { node, step in
      if document.kind(node) == .array, let index = Int(step) {
        return document.children(of: node).dropFirst(index).first { _ in true }?.value ?? node
      }
      return document.member(String(step), of: node) ?? node
    }
  }

  private func unknown(_ node: Int, _ path: String, _ validKeys: [String]) -> Refusal {
    let word = document.string(node)
    return document.refusal(
      .unknownKey,
      at: node,
      field: path,
      "unknown key \(word.quoted)",
      hint: suggestion(for: word, among: validKeys) ?? "use one of: \(validKeys.joined(separator: ", "))"
    )
  }

  private func invalidValue(_ node: Int, _ path: String, _ validForm: String) -> Refusal {
    document.refusal(
      .invalid,
      at: node,
      field: path,
      "invalid value \(document.written(node).quoted)",
      hint: "use \(validForm)"
    )
  }
}
