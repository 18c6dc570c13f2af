import Foundation
import ReeveWire
import SwiftProtobuf
import Testing

@Suite("Wire: batches of messages") struct BatchTests {
  @Test func `one message stays as it is, and several are batched and separated in order`() throws {
    let one = decline([1])
    #expect(try Reeve_V1_FrameworkUp.gather([one]) == [one])
    let several = (1...100).map { decline([$0]) }
    let gathered = try Reeve_V1_FrameworkUp.gather(several)
    #expect(gathered.count == 1)
    #expect(try gathered.flatMap { try $0.separate() } == several)
    #expect(try one.separate() == [one])
  }

  @Test func `batches stay below a limit, and a message that is larger stays alone`() throws {
    let large = decline(Array(repeating: UInt64.max, count: 40_000))
    let middling = (0..<10).map { _ in decline(Array(repeating: UInt64.max, count: 10_000)) }
    let all = [decline([1])] + middling + [large, decline([2]), decline([3])]
    let gathered = try Reeve_V1_FrameworkUp.gather(all)
    #expect(gathered.contains(large))
    for message in gathered where message != large {
      #expect(try (message.serializedBytes() as [UInt8]).count <= 257 << 10)
    }
    #expect(try gathered.flatMap { try $0.separate() } == all)
  }

  @Test func `an invalid message and a nested batch are refused`() throws {
    var batch = Reeve_V1_Batch()
    batch.messages = [try decline([1]).serializedBytes(), Data([0xFF, 0xFF])]
    #expect(throws: WireError("batch.messages[1]", "can't decode a message of 2 bytes")) {
      try Reeve_V1_FrameworkUp(carrying: batch).separate()
    }
    batch.messages = [try Reeve_V1_FrameworkUp(carrying: Reeve_V1_Batch()).serializedBytes()]
    #expect(throws: WireError("batch.messages[0]", "nested batch")) {
      try Reeve_V1_FrameworkUp(carrying: batch).separate()
    }
  }

  private func decline(_ offers: [UInt64]) -> Reeve_V1_FrameworkUp {
    var up = Reeve_V1_FrameworkUp()
    up.decline.offers = offers
    return up
  }
}
