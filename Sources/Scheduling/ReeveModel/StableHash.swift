/// FNV-1a. Unlike `Hasher`, it gives the same result in each process, so its values can be stored.
package struct StableHash: Sendable {
  package private(set) var value: UInt64 = 0xcbf2_9ce4_8422_2325

  package init(_ text: String = "") { add(text) }

  mutating func add(_ byte: UInt8) { value = (value ^ UInt64(byte)) &* 0x100_0000_01b3 }

  mutating func add(_ text: String) { for byte in text.utf8 { add(byte) } }
}
