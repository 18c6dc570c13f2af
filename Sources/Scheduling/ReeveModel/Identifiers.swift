/// A dense number that replaces a longer name in messages, journal and cores.
///
/// Each kind of number has its own type, so that the compiler catches mix-ups.
@usableFromInline package protocol Numbered: Hashable, Comparable, Sendable, CustomStringConvertible {
  associatedtype RawValue: FixedWidthInteger & Sendable
  var rawValue: RawValue { get }
  init(_ rawValue: RawValue)
}

extension Numbered {
  @inlinable package static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
  @inlinable package var description: String { String(rawValue) }
  /// Index in an array with one element per number.
  @inlinable package var index: Int { Int(rawValue) }

  /// Hashes with two multiplications instead of SipHash.
  ///
  /// SipHash protects against keys chosen to collide, but users can't choose these numbers. The table's seed
  /// is mixed in, otherwise copying one table into another in its own order would cause long probe chains.
  @inlinable package func _rawHashValue(seed: Int) -> Int {
    let multiplier: UInt64 = 0x9e37_79b9_7f4a_7c15
    let mixed = (UInt64(rawValue) ^ UInt64(bitPattern: Int64(seed)) &* multiplier) &* multiplier
    return Int(truncatingIfNeeded: mixed ^ mixed >> 32)
  }
}

/// A job, numbered by submission across the life of the cluster.
@usableFromInline package struct JobNumber: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
}

/// A task, numbered by submission. The tasks of a job have consecutive numbers.
///
/// The `fcfs` policy sorts by these numbers.
@usableFromInline package struct TaskNumber: Numbered {
  @usableFromInline package var rawValue: UInt64
  @inlinable package init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// A task template. It is interned once per job and sent once per stream.
@usableFromInline package struct TemplateNumber: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
}

/// A node in the registry, numbered by its first registration.
@usableFromInline package struct NodeNumber: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
}

/// A rack in the registry, numbered by its first registration.
@usableFromInline package struct RackNumber: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
}

/// A distinct shape, interned by the master. The number is valid within one term.
@usableFromInline package struct ShapeNumber: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
  /// Matches every shape in a recall.
  @inlinable package static var any: ShapeNumber { ShapeNumber(.max) }
}

/// A framework, numbered by its first subscription across the life of the cluster. 0: the built-in queue.
@usableFromInline package struct FrameworkNumber: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
  @inlinable package static var batch: FrameworkNumber { FrameworkNumber(0) }
}

/// An offer to a framework: the leader's term (upper 24 bits) and a counter of that leader.
///
/// An offer expires with its term.
@usableFromInline package struct OfferID: Numbered {
  @usableFromInline package var rawValue: UInt64
  @inlinable package init(_ rawValue: UInt64) { self.rawValue = rawValue }
  @inlinable package init(term: Term, number: UInt64) {
    precondition(term.rawValue < 1 << 24 && number < 1 << 40, "offer \(term).\(number) is out of range")
    rawValue = UInt64(term.rawValue) << 40 | number
  }
}

/// A reservation on a rack, counted by each leader from 1. It ends with the rack's session.
@usableFromInline package struct ReservationID: Numbered {
  @usableFromInline package var rawValue: UInt64
  @inlinable package init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// A role, as numbered by a leader for its racks. 0: unknown.
@usableFromInline package struct RoleNumber: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
}

/// A user, numbered by first submission.
@usableFromInline package struct UserNumber: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
}

/// A session: the opening of a stream. Each process counts its own.
@usableFromInline package struct SessionNumber: Numbered {
  @usableFromInline package var rawValue: UInt64
  @inlinable package init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// A client's request, counted by the runtime that received it.
@usableFromInline package struct RequestNumber: Numbered {
  @usableFromInline package var rawValue: UInt64
  @inlinable package init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// The fencing token of the master's lease. It only grows.
@usableFromInline package struct Term: Numbered {
  @usableFromInline package var rawValue: UInt32
  @inlinable package init(_ rawValue: UInt32) { self.rawValue = rawValue }
}

/// An attempt to run a task: the term of the leader that assigned it, and its counter.
///
/// The term makes the ID unique but fences nothing. IDs are never reused, so ended attempts needn't be
/// remembered.
@usableFromInline package struct AttemptID: Numbered {
  /// 24 bits of term and 40 bits of counter.
  ///
  /// A leader that assigns 60,000 tasks per second uses up the counter in half a year. It then takes a new
  /// term.
  @usableFromInline package var rawValue: UInt64

  @inlinable package init(_ rawValue: UInt64) { self.rawValue = rawValue }

  @inlinable package init(term: Term, number: UInt64) {
    precondition(term.rawValue < 1 << 24 && number < 1 << 40, "attempt \(term).\(number) is out of range")
    rawValue = UInt64(term.rawValue) << 40 | number
  }

  /// The attempt of a task that was never assigned.
  @inlinable package static var none: AttemptID { AttemptID(0) }

  @inlinable package var term: Term { Term(UInt32(rawValue >> 40)) }
  @inlinable package var number: UInt64 { rawValue & (1 << 40 - 1) }
  @inlinable package func advanced(by count: Int) -> AttemptID { AttemptID(rawValue + UInt64(count)) }

  @usableFromInline package var description: String { "\(term).\(number)" }

  /// Parses the format of `description`.
  package init?(text: some StringProtocol) {
    let numbers = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    guard numbers.count == 2, let term = UInt32(numbers[0]), term < 1 << 24, let number = UInt64(numbers[1]),
      number < 1 << 40
    else { return nil }
    self.init(term: Term(term), number: number)
  }
}

/// The fencing token of a rack's assignment to a rack scheduler. One sequence serves the whole cluster.
package struct Generation: Hashable, Comparable, Sendable, CustomStringConvertible {
  package var term: Term
  package var number: UInt64

  package init(term: Term, number: UInt64) {
    self.term = term
    self.number = number
  }

  package static let none = Generation(term: Term(0), number: 0)

  package static func < (a: Generation, b: Generation) -> Bool {
    (a.term, a.number) < (b.term, b.number)
  }

  @usableFromInline package var description: String { "\(term).\(number)" }
}

/// The ID of a job: 1 to 64 letters, digits, `-`, `_` or `.`. Jobs without a chosen ID get a number.
package struct JobID: Hashable, Comparable, Sendable, CustomStringConvertible {
  package var text: String
  package init(_ text: String) { self.text = text }
  package static func < (a: JobID, b: JobID) -> Bool { a.text < b.text }
  package var description: String { text }
}
