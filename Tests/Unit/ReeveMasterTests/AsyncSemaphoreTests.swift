import ReeveRuntime
import Testing

@Suite("Semaphores") struct AsyncSemaphoreTests {
  @Test func `a cancelled task leaves the queue, and takes no permission`() async throws {
    let semaphore = AsyncSemaphore(1)
    let first = await semaphore.pass()
    let waiter = Task.immediate { try await semaphore.passUnlessCancelled() }
    waiter.cancel()
    await #expect(throws: CancellationError.self) { try await waiter.value }
    first.release()
    try await semaphore.passUnlessCancelled().release()
  }
}
