import ReeveModel

// Placement of tasks.
extension JobFileReader {
  func placementRule(of value: Int, _ field: JobFileField) throws(Refusal) -> PlacementRule {
    guard document.kind(value) == .string, let rule = PlacementRule(word: document.string(value)) else {
      throw invalidValue(value, field, #""pack" or "spread""#)
    }
    return rule
  }

  /// Reads the name that tasks share if they must not run on the same node or rack.
  func apart(of value: Int, _ field: JobFileField) throws(Refusal) -> String {
    guard document.kind(value) == .string, !document.string(value).isEmpty else {
      throw invalidValue(value, field, "a name, such as web")
    }
    return document.string(value)
  }

  func failureDomain(of value: Int, _ field: JobFileField) throws(Refusal) -> FailureDomain {
    guard document.kind(value) == .string, let domain = FailureDomain(word: document.string(value)) else {
      throw invalidValue(value, field, #""node" or "rack""#)
    }
    return domain
  }

  func count(of value: Int, in bounds: ClosedRange<Int>, _ field: JobFileField) throws(Refusal) -> Int {
    guard document.kind(value) == .number, let count = ExactDecimal(document.string(value))?.integer,
      bounds.contains(Int(count))
    else {
      throw invalidValue(value, field, "a whole number from \(bounds.lowerBound) to \(bounds.upperBound)")
    }
    return Int(count)
  }

  /// Reads a number of GPUs. `nil`: it is 0.
  func gpus(of value: Int, _ path: String) throws(Refusal) -> CustomResourceAmount? {
    guard document.kind(value) == .number else {
      throw invalidValue(value, path, "a whole number, or a fraction of one GPU, such as 0.25")
    }
    do throws(Refusal) { return try CustomResourceAmount.gpus(document.string(value), field: path) } catch {
      throw document.refusal(error.code, at: value, field: error.field, error.message, hint: error.hint)
    }
  }

  /// Reads custom resources, and sorts them by name.
  func units(of value: Int, _ field: JobFileField) throws(Refusal) -> [CustomResourceAmount] {
    guard document.kind(value) == .object else {
      throw invalidValue(value, field, "resources and numbers, such as {gpu: 2}")
    }
    var units: [CustomResourceAmount] = []
    for (key, child) in document.children(of: value) {
      let path = "\(field.path).\(document.string(key))"
      if document.string(key) == CustomResourceAmount.gpuName, let gpus = try gpus(of: child, path) {
        units.append(gpus)
        continue
      }
      guard document.kind(child) == .number,
        let count = ExactDecimal(document.string(child))?.integer
      else { throw invalidValue(child, path, "a whole number, such as 2") }
      units.append(CustomResourceAmount(document.string(key), count))
    }
    do throws(Refusal) { try units.validate(field: field.path, isRequest: true) } catch {
      throw document.refusal(error.code, at: value, field: error.field, error.message, hint: error.hint)
    }
    return units.inOrder
  }
}
