import ReeveCore
import ReeveModel
import Testing

@Suite("Agent: the choice of space to free") struct DiskEvictionTests {
  private typealias Holding = DiskHolding<String>

  /// The first letter of the name is the user. Sizes are in GiB.
  private func held(_ name: String, _ kind: Holding.Kind, _ size: Int64, request: Int64 = 0, files: Int64 = 1)
    -> Holding
  {
    Holding(
      name,
      of: String(name.prefix(1)),
      kind,
      DiskUse(bytes: size << 30, files: files),
      requestedBytes: request << 30
    )
  }

  private func old(_ time: Int64) -> Holding.Kind { .old(WallTime(microseconds: time)) }

  /// The reserve is 16 GiB and 100 inodes.
  private func victims(
    _ holdings: Holding...,
    free: Int64 = 15,
    inodes: Int64 = 1_000,
    peak: Int64 = 0,
    isShared: Bool = true
  ) -> [String] {
    let sample = DiskSample(
      free: DiskUse(bytes: free << 30, files: inodes),
      reserve: DiskUse(bytes: 16 << 30, files: 100)
    )
    return DiskEviction(holdings, sample, recentlyFree: DiskUse(bytes: peak << 30), isShared: isShared)
      .victims.map(\.item)
  }

  @Test func `the largest user pays, even with the smallest parts`() {
    #expect(victims(held("a", .running, 30), held("b1", .recent, 19), held("b2", .recent, 20)) == ["b2"])
    #expect(victims(held("a", old(1), 30), held("b1", .running, 19), held("b2", .running, 20)) == ["b2"])
  }

  @Test func `requested space doesn't count, and covers no kept files`() {
    #expect(victims(held("a", .running, 90, request: 100), held("b", .running, 20)) == ["b"])
    #expect(
      victims(held("a1", .running, 0, request: 100), held("a2", .recent, 90), held("b", .running, 20)) == [
        "a2"
      ]
    )
  }

  @Test func `old files go first, and needed ones last`() {
    let chosen = victims(
      held("a1", .needed, 50),
      held("a2", .recent, 5),
      held("a3", old(2), 2),
      held("a4", old(1), 1),
      free: 0
    )
    #expect(chosen == ["a4", "a3", "a2", "a1"])
  }

  @Test func `a runaway task doesn't cost its user recent results`() {
    #expect(victims(held("a1", .running, 90), held("a2", .recent, 10)) == ["a1"])
  }

  @Test func `above the reserve, only old files of the largest user go`() {
    #expect(victims(held("a1", .recent, 90), held("a2", old(2), 1), held("b", old(1), 9), free: 20) == ["a2"])
    #expect(victims(held("a", old(1), 90), free: 32) == [])
  }

  @Test func `a lone user keeps recent results and small tasks`() {
    #expect(victims(held("a1", .recent, 90), held("a2", .running, 1), isShared: false) == [])
    #expect(victims(held("a1", .recent, 90), held("a2", .running, 9), isShared: false) == ["a2"])
  }

  @Test func `users lose nothing if another program fills the disk`() {
    #expect(victims(held("a", .running, 30), held("b", old(1), 20), peak: 400) == [])
    #expect(victims(held("a", .running, 1), held("b", .recent, 5), free: 0) == [])
  }

  @Test func `pinned files cost their user's attempts`() {
    #expect(victims(held("a1", .pinned, 90), held("a2", .running, 0), held("b", .running, 20)) == ["a2"])
  }

  @Test func `without inodes, the user with the most files pays`() {
    #expect(
      victims(held("a", .running, 900), held("b", .recent, 0, files: 900), free: 99, inodes: 50) == ["b"]
    )
  }
}
