/// The states and hold flags of a job's tasks: one byte if all are equal, otherwise 4 bits per task.
@usableFromInline package struct TaskStates: Hashable, Sendable {
  package let count: Int
  /// State and hold flag of all tasks, if `packed` is empty.
  @usableFromInline var common: UInt8
  /// State and hold flag per task. The task at index 2i is in the lower half of byte i.
  @usableFromInline var packed: [UInt8] = []

  @inlinable static var stateMask: UInt8 { 0b0111 }
  @inlinable static var heldFlag: UInt8 { 0b1000 }
  @inlinable static var markMask: UInt8 { stateMask | heldFlag }

  package init(_ state: TaskState, count: Int) {
    self.count = count
    common = state.rawValue
  }

  /// Creates the states from received bytes: one byte for all tasks, or half a byte per task.
  /// - Returns: `nil` if the bytes are invalid.
  package init?(bytes: [UInt8], count: Int) {
    self.count = count
    common = TaskState.blocked.rawValue
    guard bytes.count != 1 || (1...2).contains(count) else {
      guard Self.isMark(bytes[0]) else { return nil }
      common = bytes[0]
      return
    }
    guard bytes.count == (count + 1) / 2,
      bytes.allSatisfy({ Self.isMark($0 & Self.markMask) && Self.isMark($0 >> 4) })
    else { return nil }
    if count == 1 {
      common = bytes[0] & Self.markMask
    } else {
      packed = bytes
    }
  }

  private static func isMark(_ mark: UInt8) -> Bool {
    TaskState(rawValue: mark & Self.stateMask) != nil && mark <= markMask
  }

  package var bytes: [UInt8] {
    if !packed.isEmpty { return packed }
    return count <= 2 ? [common | (count == 2 ? common << 4 : 0)] : [common]
  }

  package subscript(index: Int) -> TaskState {
    @inlinable get {
      guard let state = TaskState(rawValue: mark(index) & Self.stateMask) else {
        preconditionFailure("no state at \(index)")
      }
      return state
    }
    @inline(__always) set { set(index, newValue.rawValue | mark(index) & Self.heldFlag) }
  }

  @inlinable package func isHeld(_ index: Int) -> Bool { mark(index) & Self.heldFlag != 0 }

  package mutating func setHeld(_ isHeld: Bool, at indices: Range<Int>) {
    if packed.isEmpty, indices == 0..<count {
      common = common & Self.stateMask | (isHeld ? Self.heldFlag : 0)
      return
    }
    for index in indices { set(index, mark(index) & Self.stateMask | (isHeld ? Self.heldFlag : 0)) }
  }

  /// The state and hold flag of the first task in `range`, and the indices that share them.
  package func run(in range: Range<Int>) -> (state: TaskState, isHeld: Bool, indices: Range<Int>) {
    let first = mark(range.lowerBound)
    var end = range.lowerBound + 1
    if packed.isEmpty {
      end = range.upperBound
    } else {
      let sixteen = UInt64(first) * 0x1111_1111_1111_1111
      packed.withUnsafeBytes { bytes in
        while end < range.upperBound {
          if end & 1 == 0, end + 16 <= range.upperBound,
            bytes.loadUnaligned(fromByteOffset: end >> 1, as: UInt64.self) == sixteen
          {
            end += 16
          } else if mark(end) == first {
            end += 1
          } else {
            break
          }
        }
      }
    }
    return (self[range.lowerBound], first & Self.heldFlag != 0, range.lowerBound..<end)
  }

  @inlinable func mark(_ index: Int) -> UInt8 {
    packed.isEmpty ? common : packed[index >> 1] >> (UInt8(index & 1) << 2) & Self.markMask
  }

  @inline(__always) private mutating func set(_ index: Int, _ mark: UInt8) {
    if packed.isEmpty {
      if mark == common { return }
      if count == 1 {
        common = mark
        return
      }
      packed = Array(repeating: common | common << 4, count: (count + 1) / 2)
    }
    let shift = UInt8(index & 1) << 2
    packed[index >> 1] = packed[index >> 1] & ~(15 << shift) | mark << shift
  }

  /// Sets the state of many tasks. If the range covers all tasks, nothing is packed.
  package mutating func fill(_ indices: Range<Int>, _ state: TaskState, keepingHeld: Bool) {
    if packed.isEmpty, indices == 0..<count {
      common = state.rawValue | (keepingHeld ? common & Self.heldFlag : 0)
      return
    }
    for index in indices { set(index, state.rawValue | (keepingHeld ? mark(index) & Self.heldFlag : 0)) }
  }

  /// Replaces the packed states by one byte if all tasks are equal.
  package mutating func compact() {
    guard !packed.isEmpty, run(in: 0..<count).indices.count == count else { return }
    common = mark(0)
    packed = []
  }

  @usableFromInline package static func == (a: TaskStates, b: TaskStates) -> Bool {
    guard a.count == b.count else { return false }
    return a.packed.isEmpty && b.packed.isEmpty ? a.common == b.common : a.isLike(b)
  }

  private func isLike(_ other: TaskStates) -> Bool {
    (0..<count).allSatisfy { mark($0) == other.mark($0) }
  }

  @usableFromInline package func hash(into hasher: inout Hasher) {
    hasher.combine(count)
    for index in 0..<count { hasher.combine(mark(index)) }
  }
}
