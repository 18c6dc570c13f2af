import ReeveModel

/// The source of all random numbers: xoshiro256**, seeded with SplitMix64 (Blackman and Vigna, 2018).
///
/// The functions of the standard library aren't used, because a new version could change the meaning of every
/// seed.
struct Generator: Sendable {
  private var a: UInt64
  private var b: UInt64
  private var c: UInt64
  private var d: UInt64

  init(seed: UInt64) {
    var words = SeededRandom(seed)
    a = words.next()
    b = words.next()
    c = words.next()
    d = words.next()
  }

  mutating func next() -> UInt64 {
    let product = b &* 5
    let result = ((product << 7) | (product >> 57)) &* 9
    let shifted = b << 17
    c ^= a
    d ^= b
    b ^= c
    a ^= d
    c ^= shifted
    d = (d << 45) | (d >> 19)
    return result
  }

  /// A number that is at least 0 and less than `bound`. If `bound` is 0, the result is 0.
  mutating func below(_ bound: Int) -> Int {
    bound > 0 ? Int(next().multipliedFullWidth(by: UInt64(bound)).high) : 0
  }

  mutating func within(_ range: ClosedRange<Int>) -> Int {
    range.lowerBound + below(range.count)
  }

  mutating func fraction() -> Double { Double(next() >> 11) / Double(1 << 53) }

  mutating func chance(_ probability: Double) -> Bool { fraction() < probability }

  mutating func span(_ shortest: TimeSpan, _ longest: TimeSpan) -> TimeSpan {
    let width = Int(longest.microseconds - shortest.microseconds)
    return .microseconds(shortest.microseconds + Int64(below(width + 1)))
  }

  /// Draws a time between `shortest` and `longest`. Short times are more frequent, as in normal operation.
  mutating func skewedSpan(_ shortest: TimeSpan, _ longest: TimeSpan) -> TimeSpan {
    let randomFraction = fraction()
    let width = Double(longest.microseconds - shortest.microseconds)
    return .microseconds(
      shortest.microseconds + Int64(width * randomFraction * randomFraction * randomFraction)
    )
  }

  /// A random element of a list, which must not be empty.
  mutating func pick<T>(_ list: some RandomAccessCollection<T>) -> T {
    list[list.index(list.startIndex, offsetBy: below(list.count))]
  }

  /// A new generator, so that the draws of one part of the simulation don't influence those of another.
  mutating func branch() -> Generator { Generator(seed: next()) }
}
