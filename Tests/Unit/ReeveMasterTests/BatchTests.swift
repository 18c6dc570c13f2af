import ReeveAPI
import ReeveGateway
import ReeveMaster
import ReeveModel
import SwiftProtobuf
import Testing

@Suite("Batches in a framework's session") struct BatchTests {
  private typealias Request = Reeve_Api_V1_OpenSessionRequest

  @Test func `one message stays as it is, and several arrive as one batch in order`() throws {
    #expect(try received([decline(1)]) == [decline(1)])
    let requests = (1...100).map(decline)
    #expect(try received(requests).map(\.unbatched) == [requests])
    let responses = (1...3).map { serial in Reeve_Api_V1_OpenSessionResponse.with { $0.reply.serial = serial }
    }
    #expect(try received(responses).map(\.batch.responses) == [responses])
  }

  @Test func `batches stay below a limit, and a message that is larger stays alone`() throws {
    let all = [1, 10_000, 10_000, 10_000, 40_000, 2, 3].map(decline)
    let batches = try received(all).map(\.unbatched)
    #expect(batches.map(\.count) == [3, 1, 1, 2])
    #expect(batches.flatMap { $0 } == all)
  }

  @Test func `deeply nested batches are rejected, and don't exhaust the stack`() {
    // Each level has a tag and a length of four bytes.
    var bytes: [UInt8] = []
    for inner in (0..<210_000).reversed() {
      let length = 5 * inner
      bytes.append(inner % 2 == 1 ? 0x62 : 0x0a)
      for shift in [0, 7, 14] { bytes.append(UInt8(truncatingIfNeeded: length >> shift) | 0x80) }
      bytes.append(0)
    }
    let refusal = #expect(throws: Refusal.self) { try APISchema.shared.decode(bytes) as Request }
    #expect(refusal?.code == .syntax)
  }

  private func received<Element: BatchedMessage>(_ messages: [Element]) throws -> [Element] {
    try Element.batches(of: messages).map { try APISchema.shared.decode($0.serializedBytes()) }
  }

  /// A request with ten bytes per offer.
  private func decline(_ offers: Int) -> Request {
    .with { $0.decline.offerIds = Array(repeating: .max, count: offers) }
  }
}
