import ReeveJobFile
import ReeveModel
import Testing

@Suite("Recorded run times") struct RecordedRunTimesTests {
  private func read(_ text: String) throws(Refusal) -> RunTimes { try RunTimes(log: Array(text.utf8)) }

  @Test(arguments: [
    ("90\n0.5\n0\n", [90_000, 500, 0] as [Int64]),
    ("\n  250ms\r\n1m30s\n\n1-00:00:01", [250, 90_000, 86_401_000]),
    ("; MaxProcs: 8\n1 0 -1 10 2 -1 -1 4 60 -1 1 7 1 1 -1 -1 -1 -1\n", [10_000]),
    (
      "1 0 -1 10 2 -1 -1 4 60 -1 1 7 1 1 -1 -1 -1 -1\n2 0 -1 -1 2 -1 -1 4 60 -1 1 7 1 1 -1 -1 -1 -1\n",
      [10_000]
    ),
  ])
  func `run times are read from a list or a job log`(text: String, milliseconds: [Int64]) throws {
    #expect(try read(text) == .recorded(milliseconds.map { .milliseconds($0) }))
  }

  @Test(arguments: [
    ("", "no run time"), ("\n\n", "no run time"), ("; MaxProcs: 8\n", "no run time"),
    ("Elapsed\n00:00:01\n", #"line 1: invalid duration "Elapsed""#),
    ("1\n\n-5\n", "line 3: -5 is negative"), ("1\nsoon\n", #"line 2: invalid duration "soon""#),
    ("1 2 3\n", "line 1: found 3 columns"),
  ])
  func `invalid run times are refused with a reason`(text: String, message: String) {
    let refusal = #expect(throws: Refusal.self) { try read(text) }
    #expect(refusal?.code == .syntax && refusal?.text.contains(message) == true)
  }
}
