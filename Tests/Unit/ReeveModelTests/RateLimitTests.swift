import ReeveModel
import Testing

@Suite("Rate limits") struct RateLimitTests {
  private let start = Instant(microseconds: 1_000_000)

  @Test func `a rejected cost fits after the named time, however often it is tried`() {
    var limit = RateLimit(burst: .seconds(2))
    let waits = [0, 0, 0, 400, 1_000, 1_000].map { limit.admit(.seconds(1), at: start + .milliseconds($0)) }
    #expect(waits == [nil, nil, .seconds(1), .milliseconds(600), nil, .seconds(1)])
  }

  @Test func `a long pause allows only one burst`() {
    var limit = RateLimit(burst: .seconds(2))
    let waits = [0, 100, 100, 100].map { limit.admit(.seconds(1), at: start + .seconds($0)) }
    #expect(waits == [nil, nil, nil, .seconds(1)])
  }

  @Test func `charges queue up to the longest wait`() {
    var limit = RateLimit(burst: .seconds(1))
    let waits = (0..<4).map { _ in limit.charge(.seconds(1), at: start, longest: .seconds(2)) }
    #expect(waits == [.zero, .seconds(1), .seconds(2), .seconds(2)])
  }
}
