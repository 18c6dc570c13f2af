/// An amount of a custom resource, such as GPUs or licences. Tasks request it, nodes provide it.
package struct CustomResourceAmount: Hashable, Sendable {
  package var name: String
  package var count: Int64
  /// IDs of the units, as many as `count`. Empty in requests, and for units without IDs.
  package var ids: [String]
  /// Thousandths of each unit. Only a request for one GPU can have less than 1,000.
  package var millisPerUnit: Int64 = 1_000

  /// The name of the resource whose devices tasks can share.
  package static let gpuName = "gpu"

  /// The whole amount in thousandths of a unit.
  package var millis: Int64 { count.saturatingMultiply(millisPerUnit) }

  /// Whether this is a part of one GPU.
  package var isFraction: Bool { millisPerUnit < 1_000 }

  /// The same amount of any units.
  package var withoutIDs: CustomResourceAmount {
    var amount = self
    amount.ids = []
    return amount
  }

  /// Creates a request for a fraction of one GPU, or for whole GPUs. `gpuMillis` is in thousandths.
  package init(gpuMillis: Int64) {
    self.init(Self.gpuName, max(1, gpuMillis / 1_000))
    millisPerUnit = min(gpuMillis, 1_000)
  }

  package init(_ name: String, _ count: Int64) {
    self.name = name
    self.count = count
    ids = []
  }

  package init(_ name: String, ids: [String]) {
    self.name = name
    count = Int64(ids.count)
    self.ids = ids
  }

  /// The amount in the format that `init(parsing:field:)` reads.
  package var text: String { ids.isEmpty ? words : "\(name)=[\(ids.joined(separator: ","))]" }

  /// The amount as part of a sentence.
  package var words: String { "\(name)=\(isFraction ? Quantity.text(unitMillis: millis) : "\(count)")" }

  /// The environment variable that tells a task its units.
  package var variable: String {
    let letters = name.uppercased().map { (letter: Character) -> Character in letter == "-" ? "_" : letter }
    return "REEVE_" + String(letters)
  }

  /// Parses a number of GPUs, such as `2` or `0.25`. `nil`: the number is 0.
  package static func gpus(_ text: String, field: String) throws(Refusal) -> CustomResourceAmount? {
    let millis = try Quantity.unitMillis(text, of: gpuName, field: field)
    guard millis > 0 else { return nil }
    guard millis < 1_000 || millis % 1_000 == 0 else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid number of GPUs \(text.quoted)",
        hint: "use a whole number, or a fraction of one GPU, such as 0.25"
      )
    }
    let amount = CustomResourceAmount(gpuMillis: millis)
    try amount.validate(field: field)
    return amount
  }

  /// Parses `gpu=2`, `gpu=0.25`, `gpu=[0,1,2,3]` or `port=[20000-20099]`.
  package init(parsing text: String, field: String) throws(Refusal) {
    let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2 else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid resource \(text.quoted)",
        hint: "use a name and a number, such as gpu=2"
      )
    }
    let name = String(parts[0])
    let amount = parts[1]
    if amount.first == "[", amount.last == "]" {
      let ids = amount.dropFirst().dropLast().split(separator: ",", omittingEmptySubsequences: false)
      self.init(name, ids: ids.flatMap(Self.ids))
    } else if let count = Int64(amount) {
      self.init(name, count)
    } else if name == Self.gpuName, let gpus = try Self.gpus(String(amount), field: field) {
      self = gpus
    } else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid amount \(String(amount).quoted) for the resource \(name.quoted)",
        hint: "use a whole number, such as \(name)=2"
      )
    }
    try validate(field: field)
  }

  /// Expands a range such as `20000-20003` into four IDs.
  private static func ids(_ text: Substring) -> [String] {
    let ends = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false).map { UInt32($0) }
    guard ends.count == 2, let first = ends[0], let last = ends[1], first <= last else {
      return [String(text)]
    }
    // Stop one ID above the limit, which is enough for `validate` to reject the range.
    return (Int(first)...min(Int(last), Int(first) + Limits.unitIDs)).map(String.init)
  }

  /// Whether the units are whole, or the amount is a part of one GPU.
  package var hasValidFraction: Bool {
    millisPerUnit == 1_000 || name == Self.gpuName && count == 1 && (1..<1_000).contains(millisPerUnit)
  }

  fileprivate func validate(field: String) throws(Refusal) {
    guard Self.isName(name) else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid resource name \(name.quoted)",
        hint: "use a letter followed by up to 31 letters, digits, '-' or '_', such as \"gpu\""
      )
    }
    if let option = Self.reservedVariables[variable] {
      throw Refusal(
        .invalid,
        field: field,
        "the resource name \(name.quoted) is reserved: \(option)",
        hint: "choose another name"
      )
    }
    guard (1...Limits.units).contains(count) else {
      throw Refusal(
        .invalid,
        field: field,
        "amount \(count) of the resource \(name.quoted) is out of range",
        hint: "use 1 to \(Limits.units)"
      )
    }
    guard hasValidFraction else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid fraction of the resource \(name.quoted): \(count) times \(millisPerUnit) thousandths",
        hint: "use a whole number, or a fraction of one GPU"
      )
    }
    guard !ids.isEmpty else { return }
    guard ids.count <= Limits.unitIDs, Set(ids).count == ids.count else {
      throw Refusal(
        .invalid,
        field: field,
        "the resource \(name.quoted) has too many or duplicate IDs (\(ids.count) in total)",
        hint: "use up to \(Limits.unitIDs) IDs, each once"
      )
    }
    for id in ids where !Self.isID(id) {
      throw Refusal(
        .invalid,
        field: field,
        "invalid ID \(id.quoted) for the resource \(name.quoted)",
        hint: "use up to 64 letters, digits, '-', '_', '.', ':' or '/', such as 0"
      )
    }
  }

  private static func isName(_ name: String) -> Bool {
    let bytes = name.utf8
    guard (1...32).contains(bytes.count), let first = bytes.first, isLetter(first) else { return false }
    return bytes.allSatisfy { isLetter($0) || isDigit($0) || "-_".utf8.contains($0) }
  }

  static func isID(_ id: String) -> Bool {
    (1...64).contains(id.utf8.count)
      && id.utf8.allSatisfy { isLetter($0) || isDigit($0) || "-_.:/".utf8.contains($0) }
  }

  private static func isLetter(_ byte: UInt8) -> Bool { (0x61...0x7a).contains(byte | 0x20) }
  private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }

  /// Variables with another meaning, and the reason for the error message.
  private static let reservedVariables: [String: String] = {
    var reasonsByVariable = [
      "REEVE_CPUS": "CPUs are requested with cpus", "REEVE_CPU": "CPUs are requested with cpus",
    ]
    reasonsByVariable["REEVE_MEMORY"] = "every node has memory"
    reasonsByVariable["REEVE_DISK"] = "every node has a disk"
    for word in [
      "JOB_ID", "TASK_ID", "ATTEMPT", "NODE", "SANDBOX", "MESSAGES", "ARRAY_INDEX", "ARRAY_VALUE", "ADDRESS",
      "TOKEN_FILE", "DATA", "SOCKET", "SPAWN",
    ] { reasonsByVariable["REEVE_\(word)"] = "tasks already get the variable REEVE_\(word)" }
    return reasonsByVariable
  }()
}

extension [CustomResourceAmount] {
  package subscript(name: String) -> CustomResourceAmount? { first { $0.name == name } }

  /// Sorted by name. Repeats stay.
  package var inOrder: [CustomResourceAmount] { sorted { $0.name < $1.name } }

  /// The amounts as part of a sentence.
  package var words: String { map(\.words).joined(separator: ", ") }

  /// Whether `room` has at least as much of each resource.
  package func fits(in room: [CustomResourceAmount]) -> Bool {
    allSatisfy { unit in room[unit.name].map { unit.count <= $0.count } ?? false }
  }

  /// Upper bound of their size on the wire in bytes.
  package var wireBytesMax: Int {
    reduce(0) { sum, unit in unit.ids.reduce(sum + unit.name.utf8.count + 24) { $0 + $1.utf8.count + 4 } }
  }

  /// Replaces the GPUs. `nil`: removes them.
  package mutating func setGPUs(_ gpus: CustomResourceAmount?) {
    removeAll { $0.name == CustomResourceAmount.gpuName }
    if let gpus { self = (self + [gpus]).inOrder }
  }

  /// Rejects amounts that no node can have. With `isRequest`, rejects those that no task can request.
  package func validate(field: String, isRequest: Bool = false) throws(Refusal) {
    if !isRequest, let unit = first(where: \.isFraction) {
      throw Refusal(
        .invalid,
        field: field,
        "a node can't offer a fraction: \(unit.words)",
        hint: "use a whole number; only tasks request fractions"
      )
    }
    if count > Limits.unitKinds {
      throw Refusal(
        .tooLarge,
        field: field,
        "too many custom resources (\(count))",
        hint: "use at most \(Limits.unitKinds)"
      )
    }
    for unit in self { try unit.validate(field: "\(field).\(unit.name)") }
    var variables: [String: String] = [:]
    for unit in self {
      if let other = variables.updateValue(unit.name, forKey: unit.variable) {
        throw Refusal(
          .duplicate,
          field: field,
          "the resources \(other.quoted) and \(unit.name.quoted) would share the variable "
            + "\(unit.variable)",
          hint: "rename one of them"
        )
      }
    }
  }
}
