/// The formula for the priority of a task: a weighted sum of terms.
package struct PriorityCriteria: Hashable, Sendable {
  package var terms: [WeightedFactor]
  /// Users with a share other than 1. Sorted by name, without repeats.
  package var shares: [UserShare]

  package init(terms: [WeightedFactor], shares: [UserShare] = []) {
    self.terms = terms
    self.shares = shares
  }

  /// Uses only the priority that the user set.
  package static let plain = PriorityCriteria(terms: [WeightedFactor(.priority)])

  /// The share that a user is entitled to, relative to others.
  package func entitledShare(of user: String) -> Double {
    let index = shares.partitioningIndex { $0.user >= user }
    return index < shares.count && shares[index].user == user ? shares[index].share : 1
  }

  package struct UserShare: Hashable, Sendable {
    package var user: String
    package var share: Double

    package init(user: String, share: Double) {
      self.user = user
      self.share = share
    }
  }

  package struct WeightedFactor: Hashable, Sendable {
    package var factor: Factor
    package var weight: Double
    /// The amount that counts as 1, in seconds for times and cores for sizes.
    package var per: Double

    package init(_ factor: Factor, weight: Double = 1, per: Double? = nil) {
      self.factor = factor
      self.weight = weight
      self.per = per ?? factor.usualUnit
    }

    /// The name for display. Labels show their own name.
    package var name: String {
      if case .label(let name, _) = factor { "label \(name)" } else { factor.word }
    }
  }

  package enum Factor: Hashable, Sendable {
    /// The priority that the user set.
    case priority
    /// Time since submission.
    case age
    /// Number of requested cores.
    case size
    /// Time since the deadline, negative before it.
    ///
    /// Tasks without a deadline are due `deadlineHorizon` after their submission. The factor then grows
    /// equally for all tasks, so none overtakes another by waiting.
    case deadline
    /// 1 - u/s. u is the user's dominant share of the cluster, s the user's entry in `shares`.
    case fairShare
    /// The value of a label of the task or its job.
    case label(String, LabelValues)

    package var usualUnit: Double {
      switch self {
      case .age, .deadline: 3_600
      case .priority, .size, .fairShare, .label: 1
      }
    }
  }

  /// Maps the words of a label to numbers.
  package struct LabelValues: Hashable, Sendable {
    /// Sorted by word, without repeats. Empty: the label itself is a number.
    package var table: [WordValue]
    /// The value for tasks without the label, or with an unknown word.
    package var otherwise: Double

    package struct WordValue: Hashable, Sendable {
      package var word: String
      package var value: Double

      package init(word: String, value: Double) {
        self.word = word
        self.value = value
      }
    }

    package init(table: [WordValue] = [], otherwise: Double = 0) {
      self.table = table
      self.otherwise = otherwise
    }

    package func value(of word: String?) -> Double {
      guard let word else { return otherwise }
      if table.isEmpty {
        return Double(word).flatMap { $0.isFinite ? min(max($0, -largest), largest) : nil } ?? otherwise
      }
      let index = table.partitioningIndex { $0.word >= word }
      return index < table.count && table[index].word == word ? table[index].value : otherwise
    }
  }

  package static let deadlineHorizon = TimeSpan.seconds(30 * 86_400)
}

/// The largest weight, unit or value. Sums of such numbers are still exact enough to rank tasks.
private let largest = 1e9

extension PriorityCriteria.Factor {
  /// The name in files and options.
  package var word: String {
    switch self {
    case .priority: "priority"
    case .age: "age"
    case .size: "size"
    case .deadline: "deadline"
    case .fairShare: "fairShare"
    case .label: "label"
    }
  }

  /// The error for an unknown factor.
  package static func unknown(_ word: String) -> Refusal {
    let words = named.map(\.word)
    let hint =
      suggestion(for: word, among: words) ?? "use a label, or one of: \(words.joined(separator: ", "))"
    return Refusal(.invalid, "unknown term \(word.quoted)", hint: hint)
  }

  /// All factors except labels.
  package static let named: [PriorityCriteria.Factor] = [.priority, .age, .size, .deadline, .fairShare]
}

// Limits and validation.
extension PriorityCriteria {
  package static let termsMax = 64
  package static let entriesMax = 10_000
  /// The smallest unit or share, because other values are divided by them.
  private static let smallest = 1e-9

  /// - Throws: `.invalid` with the path of the field, its value and a correct example.
  package func validate() throws(Refusal) {
    guard (1...Self.termsMax).contains(terms.count) else {
      throw Refusal(
        .invalid,
        field: "terms",
        "invalid number of terms (\(terms.count))",
        hint: "use 1 to \(Self.termsMax) terms, such as {\"term\": \"priority\"}"
      )
    }
    for (i, term) in terms.enumerated() { try term.validate("terms[\(i)]") }
    guard shares.count <= Self.entriesMax else {
      throw Refusal(
        .invalid,
        field: "shares",
        "too many users (\(shares.count))",
        hint: "list at most \(Self.entriesMax)"
      )
    }
    try Self.check(names: shares.map(\.user), "shares")
    for share in shares {
      try Self.check(unit: share.share, "shares.\(share.user)", "the user's share, such as 2")
    }
  }

  /// Rejects names that are too long, unsorted or repeated.
  static func check(names: [String], _ field: String) throws(Refusal) {
    for name in names { try validateLine(name, field: field) }
    for (a, b) in zip(names, names.dropFirst()) where a >= b {
      throw Refusal(
        a == b ? .duplicate : .invalid,
        field: field,
        a == b
          ? "duplicate entry \(a.quoted)"
          : "\(b.quoted) comes after \(a.quoted)",
        hint: a == b ? "remove one of them" : "sort the entries by name"
      )
    }
  }

  static func check(number: Double, _ field: String) throws(Refusal) {
    guard abs(number) <= largest else {
      throw Refusal(
        .invalid,
        field: field,
        "\(number) is out of range",
        hint: "use -1000000000 to 1000000000"
      )
    }
  }

  static func check(unit: Double, _ field: String, _ validForm: String) throws(Refusal) {
    guard unit != 0 else {
      throw Refusal(
        .invalid,
        field: field,
        "the value can't be 0, because it is a divisor",
        hint: "use \(validForm)"
      )
    }
    guard unit >= smallest, unit <= largest else {
      throw Refusal(
        .invalid,
        field: field,
        "\(unit) is out of range",
        hint: "use \(validForm), from 0.000000001 to 1000000000"
      )
    }
  }
}

extension PriorityCriteria.WeightedFactor {
  fileprivate func validate(_ path: String) throws(Refusal) {
    try PriorityCriteria.check(number: weight, "\(path).weight")
    try PriorityCriteria.check(unit: per, "\(path).per", "the amount that counts as 1, such as \(example)")
    guard case .label(let name, let values) = factor else { return }
    guard !name.isEmpty, name.utf8.count <= Limits.nameBytes else {
      throw Refusal(
        .invalid,
        field: "\(path).label",
        "invalid label name \(name.quoted)",
        hint: "use 1 to \(Limits.nameBytes) bytes, such as \"team\""
      )
    }
    guard values.table.count <= PriorityCriteria.entriesMax else {
      throw Refusal(
        .invalid,
        field: "\(path).values",
        "too many values (\(values.table.count))",
        hint: "list at most \(PriorityCriteria.entriesMax)"
      )
    }
    try PriorityCriteria.check(number: values.otherwise, "\(path).otherwise")
    try PriorityCriteria.check(names: values.table.map(\.word), "\(path).values")
    for entry in values.table {
      try PriorityCriteria.check(number: entry.value, "\(path).values.\(entry.word)")
    }
  }

  private var example: String {
    switch factor {
    case .age, .deadline: "1h"
    case .size: "16"
    case .priority, .fairShare, .label: "1"
    }
  }
}
