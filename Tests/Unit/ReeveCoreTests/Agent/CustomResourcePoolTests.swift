import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Fractions of GPUs on a node") struct CustomResourcePoolTests {
  private var pool = CustomResourcePool([CustomResourceAmount("gpu", 3)])

  /// The IDs that an attempt gets. `nil`: its request doesn't fit.
  private mutating func grant(_ millis: Int64, to attempt: UInt64) -> [String]? {
    let wanted = [CustomResourceAmount(gpuMillis: millis)]
    return pool.hasFree(wanted) ? pool.grant(wanted, to: AttemptID(attempt)).flatMap(\.ids) : nil
  }

  @Test mutating func `fractions fill the fullest GPU, and whole requests get unused ones`() {
    let got = zip([500, 700, 200, 2_000, 1_000, 600, 500], 1...).map { grant($0, to: $1) }
    #expect(got == [["0"], ["1"], ["1"], nil, ["2"], nil, ["0"]])
    #expect(pool.sharedGPU(of: AttemptID(3)) == 1 && pool.sharedGPU(of: AttemptID(5)) == nil)
    pool.release(AttemptID(2))
    #expect(grant(1_000, to: 8) == nil)
    pool.release(AttemptID(3))
    #expect(grant(1_000, to: 8) == ["1"])
  }

  @Test mutating func `recovered fractions keep their GPUs, even one that is no longer offered`() {
    for (attempt, id) in [(AttemptID(1), "2"), (AttemptID(2), "gone")] {
      var half = CustomResourceAmount(gpuMillis: 500)
      half.ids = [id]
      pool.recover([half], of: attempt)
    }
    #expect(pool.sharedGPU(of: AttemptID(1)) == 2)
    let got = zip([500, 500, 1_000], 3...).map { grant($0, to: $1) }
    #expect(got == [["2"], ["0"], nil])
  }
}
