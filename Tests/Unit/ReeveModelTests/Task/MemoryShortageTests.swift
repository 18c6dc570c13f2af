import ReeveModel
import Testing

@Suite("Lack of memory") struct MemoryShortageTests {
  @Test func `the message has both amounts`() {
    var shortage = MemoryShortage(
      process: "python3 (process 7)",
      used: 60 << 20,
      requested: 64 << 20,
      isNodeFull: false
    )
    #expect(
      shortage.message
        == "Process python3 (process 7) was killed because the task reached its memory limit (64MiB used of 64MiB)."
    )
    shortage.isNodeFull = true
    #expect(shortage.message.hasSuffix("The task used 60MiB and had requested 64MiB."))
    shortage.used = 1_234_567_890
    #expect(
      shortage.message.hasSuffix(
        "The task used 1177MiB and had requested 64MiB."
      )
    )
  }

  @Test func `if the node is full, a task without --memory learns about this option`() {
    let shortage = MemoryShortage(
      process: "",
      used: 600 << 20,
      requested: 64 << 20,
      hasLimit: false,
      isNodeFull: true
    )
    #expect(
      shortage.message
        == "A process was killed because the node or its container ran out of memory. The task used 600MiB, and 64MiB was reserved for it. Tasks without --memory are killed first."
    )
  }
}
