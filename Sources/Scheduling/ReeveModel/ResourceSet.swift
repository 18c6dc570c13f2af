/// Amounts of all resources: CPU, memory and disk, and custom ones such as GPUs.
///
/// Shares, guarantees and limits count these sums. Whether a task fits on a node also depends on single
/// devices. Without custom resources, a set has no heap storage.
@usableFromInline package struct ResourceSet: Hashable, Sendable {
  @usableFromInline package var standard: Resources
  /// Sorted by name, without repeats or zeros.
  @usableFromInline package private(set) var custom: [CustomSum] = []

  @usableFromInline package struct CustomSum: Hashable, Sendable {
    package var name: String
    /// Thousandths of a unit.
    package var millis: Int64

    package init(name: String, millis: Int64) {
      self.name = name
      self.millis = millis
    }

    /// The sum as users write it, such as `gpu=2.5`.
    package var text: String { "\(name)=\(Quantity.text(unitMillis: millis))" }
  }

  package init(_ standard: Resources = .zero, _ units: [CustomResourceAmount] = []) {
    self.standard = standard
    for unit in units { self[unit.name] = unit.millis }
  }

  package static var zero: ResourceSet { ResourceSet() }

  /// The amount of a custom resource, in thousandths of a unit.
  package subscript(name: String) -> Int64 {
    get { custom.first { $0.name == name }?.millis ?? 0 }
    set {
      if let index = custom.firstIndex(where: { $0.name == name }) {
        if newValue == 0 { custom.remove(at: index) } else { custom[index].millis = newValue }
      } else if newValue != 0 {
        custom.insert(
          CustomSum(name: name, millis: newValue),
          at: custom.partitioningIndex { $0.name > name }
        )
      }
    }
  }

  /// Adds `amounts` a number of times. A negative number subtracts.
  ///
  /// This runs for every task, so only custom resources cost a call.
  @inlinable package mutating func add(_ amounts: ResourceSet, times count: Int) {
    standard += amounts.standard * count
    if !amounts.custom.isEmpty { addCustom(of: amounts, times: count) }
  }

  @usableFromInline mutating func addCustom(of amounts: ResourceSet, times count: Int) {
    for sum in amounts.custom {
      self[sum.name] = self[sum.name].saturatingAdd(sum.millis.saturatingMultiply(Int64(count)))
    }
  }

  @inlinable package static func += (a: inout ResourceSet, b: ResourceSet) { a.add(b, times: 1) }
  @inlinable package static func -= (a: inout ResourceSet, b: ResourceSet) { a.add(b, times: -1) }

  package static func + (a: ResourceSet, b: ResourceSet) -> ResourceSet {
    var sum = a
    sum += b
    return sum
  }

  package static func - (a: ResourceSet, b: ResourceSet) -> ResourceSet {
    var difference = a
    difference -= b
    return difference
  }

  package static func * (a: ResourceSet, n: Int) -> ResourceSet {
    var product = ResourceSet(a.standard * n)
    for sum in a.custom { product[sum.name] = sum.millis.saturatingMultiply(Int64(n)) }
    return product
  }

  /// The amounts times `factor`, rounded towards zero.
  package func scaled(by factor: Double) -> ResourceSet {
    custom.reduce(into: ResourceSet(standard.scaled(by: factor))) {
      $0[$1.name] = Int64(exactly: (Double($1.millis) * factor).rounded(.towardZero)) ?? $1.millis
    }
  }

  /// The largest fraction of `total` among all resources. Resources that `total` lacks don't count.
  ///
  /// See Ghodsi et al., "Dominant Resource Fairness", NSDI 2011.
  package func dominantShare(of total: ResourceSet) -> Double {
    custom.reduce(standard.dominantShare(of: total.standard)) { largest, sum in
      let totalAmount = total[sum.name]
      return totalAmount > 0 ? max(largest, Double(sum.millis) / Double(totalAmount)) : largest
    }
  }
}
