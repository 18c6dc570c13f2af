/// Returns whether one name comes before another in natural order: `node-9` before `node-10`.
package func byName(_ a: String, _ b: String) -> Bool {
  // The indices of strings are slow: with them, most of the time for a list of nodes is its sorting.
  var a = a
  var b = b
  return a.withUTF8 { first in b.withUTF8 { precedes(first[...], $0[...]) } }
}

private typealias NameBytes = Slice<UnsafeBufferPointer<UInt8>>

private func precedes(_ a: NameBytes, _ b: NameBytes) -> Bool {
  var a = a
  var b = b
  while let x = a.first, let y = b.first {
    if isDigit(x), isDigit(y) {
      let firstNumber = number(&a)
      let secondNumber = number(&b)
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
private func number(_ text: inout NameBytes) -> NameBytes {
  let digits = text.prefix(while: isDigit)
  text.removeFirst(digits.count)
  return digits.drop { $0 == UInt8(ascii: "0") }
}

private func isDigit(_ byte: UInt8) -> Bool { byte >= 0x30 && byte <= 0x39 }
