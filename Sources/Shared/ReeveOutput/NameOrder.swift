/// Returns whether one name comes before another in natural order: `node-9` before `node-10`.
package func byName(_ a: String, _ b: String) -> Bool {
  var (a, b) = (Substring(a).utf8, Substring(b).utf8)
  while let x = a.first, let y = b.first {
    if isDigit(x), isDigit(y) {
      let (firstNumber, secondNumber) = (number(&a), number(&b))
      // Leading zeros are removed, so the longer number is the larger one.
      if firstNumber.count != secondNumber.count { return firstNumber.count < secondNumber.count }
      if !firstNumber.elementsEqual(secondNumber) {
        return firstNumber.lexicographicallyPrecedes(secondNumber)
      }
    } else if x != y {
      return x < y
    } else {
      a.removeFirst()
      b.removeFirst()
    }
  }
  return a.isEmpty && !b.isEmpty
}

/// Removes the leading digits from a text, and returns them without leading zeros.
private func number(_ text: inout Substring.UTF8View) -> Substring.UTF8View {
  let digits = text.prefix(while: isDigit)
  text.removeFirst(digits.count)
  return digits.drop { $0 == UInt8(ascii: "0") }
}

private func isDigit(_ byte: UInt8) -> Bool { byte >= 0x30 && byte <= 0x39 }
