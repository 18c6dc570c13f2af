import ReeveModel
import Testing

@Suite("Lack of memory") struct MemoryShortageTests {
  @Test func `the message has both amounts and the option`() {
    var shortage = MemoryShortage(
      process: "python3 (process 7)",
      used: 60 << 20,
      requested: 64 << 20,
      mayGrow: false,
      isNodeFull: false
    )
    #expect(
      shortage.message
        == "Its process python3 (process 7) was killed, as the task used 64MiB of the 64MiB that it may use. "
        + "Allow more with --memory."
    )
    shortage.mayGrow = true
    #expect(shortage.message.hasSuffix("Allow more with --memory-max."))
    shortage.isNodeFull = true
    #expect(shortage.message.hasSuffix("The task used 60MiB and had requested 64MiB."))
    shortage.used = 1_234_567_890
    #expect(
      shortage.message.hasSuffix(
        "The task used 1177MiB and had requested 64MiB. Request what it needs with --memory."
      )
    )
  }

  @Test func `if the node is full, a task without --memory learns about this option`() {
    let shortage = MemoryShortage(
      process: "",
      used: 600 << 20,
      requested: 64 << 20,
      mayGrow: false,
      hasLimit: false,
      isNodeFull: true
    )
    #expect(
      shortage.message
        == "One of its processes was killed, as its node or container had no memory left. "
        + "The task used 600MiB, and 64MiB were reserved for it. Tasks without --memory are killed first: request what it needs."
    )
  }
}
