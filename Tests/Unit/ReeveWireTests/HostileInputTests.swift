import ReeveModel
import ReeveTestSupport
import ReeveWire
import SwiftProtobuf
import Testing

@Suite("Wire: invalid bytes")
struct HostileInputTests {
  @Test(.slow, arguments: Form.all)
  func `a damaged message is refused or read, and never traps`(_ form: Form) throws {
    for seed in 1...1_000 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed)
      let bytes = random.mutation(of: try form.bytes(&random))
      try? form.read(bytes)
    }
  }

  @Test(.slow) func `a damaged journal group is refused or read`() throws {
    for seed in 1...1_000 as ClosedRange<UInt64> {
      var random = RandomValues(seed: seed)
      let entries = RandomValues.factKinds.map { random.fact($0) }
      let bytes = random.mutation(of: try encodeGroup(entries, at: random.wall()))
      _ = try? decodeGroup(bytes)
    }
  }
}
