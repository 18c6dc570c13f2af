import Foundation
import ReeveModel
import ReeveRuntime
import Testing

@Suite("Monotonic semaphore") struct MonotonicSemaphoreTests {
  @Test func `each unit is taken once`() {
    let semaphore = MonotonicSemaphore(2)
    #expect(semaphore.wait(for: .zero))
    semaphore.wait()
    #expect(!semaphore.wait(for: .zero))
    semaphore.signal()
    #expect(semaphore.wait(for: .seconds(60)))
  }

  @Test func `a wait without a signal lasts as long as its timeout`() {
    let semaphore = MonotonicSemaphore()
    let start = ContinuousClock.now
    #expect(!semaphore.wait(for: .milliseconds(30)))
    #expect(ContinuousClock.now - start >= .milliseconds(30))
  }

  @Test func `threads pass units on, and none is lost`() {
    let there = MonotonicSemaphore()
    let back = MonotonicSemaphore()
    let rounds = 10_000
    let thread = Thread {
      for _ in 0..<rounds {
        there.wait()
        back.signal()
      }
    }
    thread.start()
    var returned = 0
    for _ in 0..<rounds {
      there.signal()
      if back.wait(for: .seconds(60)) { returned += 1 }
    }
    #expect(returned == rounds)
  }
}
