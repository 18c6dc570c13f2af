package import ReeveModel

// Stories can write numbers as literals: `.nodeBeat(2, 7)`.

extension JobNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt32) { self.init(value) }
}
extension TaskNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt64) { self.init(value) }
}
extension TemplateNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt32) { self.init(value) }
}
extension NodeNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt32) { self.init(value) }
}
extension RackNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt32) { self.init(value) }
}
extension ShapeNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt32) { self.init(value) }
}
extension SessionNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt64) { self.init(value) }
}
extension Term: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt32) { self.init(value) }
}
/// The raw value. The term is 0.
extension AttemptID: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt64) { self.init(value) }
}
/// The number. The term is 1.
extension Generation: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt64) { self.init(term: Term(1), number: value) }
}
extension JobID: ExpressibleByStringLiteral {
  package init(stringLiteral value: String) { self.init(value) }
}

extension ReservationID: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt64) { self.init(value) }
}

extension RoleNumber: ExpressibleByIntegerLiteral {
  package init(integerLiteral value: UInt32) { self.init(value) }
}

/// Parses the usual text form. Invalid text stops the test.
extension AttributeConstraint: ExpressibleByStringLiteral {
  package init(stringLiteral text: String) {
    do throws(Refusal) { try self.init(parsing: text, field: "") } catch { preconditionFailure("\(error)") }
  }
}

extension Refusal {
  /// Creates a refusal from its `text`, so that a table of cases needs one column for message and hint.
  package init(_ code: Code, field: String = "", text: String) {
    let parts = text.split(separator: "; ", maxSplits: 1).map(String.init)
    self.init(code, field: field, parts[0], hint: parts.count > 1 ? parts[1] : "")
  }
}
