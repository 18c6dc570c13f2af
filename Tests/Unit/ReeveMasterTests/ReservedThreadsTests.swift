import Dispatch
import ReeveRuntime
import Testing

@Suite("Reserved threads", .timeLimit(.minutes(2))) struct ReservedThreadsTests {
  @Test func `more waits than Dispatch has threads all end`() async {
    let ends = (0..<300).map { _ in Promise<Bool>() }
    for end in ends {
      FileThreads.newQueue().async {
        let result: Void? = try? ReservedThreads.wait { try await Task.sleep(for: .milliseconds(200)) }
        end.fulfill(result != nil)
      }
    }
    for end in ends { #expect(await end.value) }
  }
}
