package import ReeveModel

/// Slurm's notation for nodes, such as `n1,gpu[01-03,7]`.
package enum HostList {
  /// Lists the names in their order. `limit` keeps a short text from filling the memory.
  package static func expand(_ text: String, limit: Int = 1_000_000) throws(Refusal) -> [String] {
    let invalid = Refusal(
      .invalid,
      "invalid node list \(text.quoted)",
      hint: "use a form such as n1,n[3-5], with at most \(limit) nodes"
    )
    var names = [String]()
    var beginnings = [""]
    var unparsed = (text + ",")[...]
    while let character = unparsed.popFirst() {
      if character == "," || character.isWhitespace {
        names += beginnings.filter { !$0.isEmpty }
        beginnings = [""]
      } else if character == "[", let end = unparsed.firstIndex(of: "]") {
        let room = (limit - names.count) / beginnings.count
        guard let numbers = numbers(in: unparsed[..<end], limit: room) else { throw invalid }
        beginnings = beginnings.flatMap { beginning in numbers.map { beginning + $0 } }
        unparsed = unparsed[end...].dropFirst()
      } else {
        guard character != "[", character != "]" else { throw invalid }
        for i in beginnings.indices { beginnings[i].append(character) }
      }
    }
    guard (1...limit).contains(names.count) else { throw invalid }
    return names
  }

  /// Joins neighbours that differ only in their final number. The order stays.
  package static func compress(_ names: [String]) -> String {
    var groups: [(stem: Substring, ranges: [(first: String, last: String)])] = []
    for name in names {
      let digits = String(name.reversed().prefix(9).prefix { $0.isASCII && $0.isNumber }.reversed())
      let stem = name.dropLast(digits.count)
      let i = groups.count - 1
      guard !digits.isEmpty, groups.last?.stem == stem, let range = groups[i].ranges.last,
        let last = Int(range.last)
      else {
        groups.append((stem, [(digits, digits)]))
        continue
      }
      let first =
        padded(last + 1, to: range.first.count) == digits ? groups[i].ranges.removeLast().first : digits
      groups[i].ranges.append((first, digits))
    }
    return groups.map { stem, ranges -> String in
      let list = ranges.map { $0.first == $0.last ? $0.first : "\($0.first)-\($0.last)" }.joined(
        separator: ","
      )
      return list.allSatisfy(\.isNumber) ? "\(stem)\(list)" : "\(stem)[\(list)]"
    }.joined(separator: ",")
  }

  /// Expands a list such as `08-11,20`. Leading zeros stay. `nil`: it is malformed or too long.
  private static func numbers(in list: Substring, limit: Int) -> [String]? {
    var numbers: [String] = []
    for range in list.split(separator: ",", omittingEmptySubsequences: false) {
      let ends = range.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
      guard let first = Int(ends[0]), let last = Int(ends[ends.count - 1]), first <= last,
        last - first < limit - numbers.count
      else { return nil }
      numbers += (first...last).map { padded($0, to: ends[0].count) }
    }
    return numbers
  }

  private static func padded(_ number: Int, to width: Int) -> String {
    String(repeating: "0", count: max(0, width - String(number).count)) + String(number)
  }
}
