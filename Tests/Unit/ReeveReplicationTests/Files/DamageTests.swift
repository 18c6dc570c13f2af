import Foundation
import ReeveReplication
import Testing

@Suite("File journal: damage that a crash can't cause") struct DamageTests {
  private let files: TemporaryJournal

  init() throws { files = try TemporaryJournal(segmentBytes: 8 << 10) }

  /// Expects that opening fails with `code` and these words, and changes nothing.
  private func expectRefusal(_ code: JournalError.Code, _ words: [String]) throws {
    let before = try files.segments().map(files.read)
    let refusal = files.refusal()
    #expect(refusal?.code == code)
    for word in words {
      #expect(refusal?.description.contains(word) == true, "\(word) in: \(refusal?.description ?? "-")")
    }
    #expect(try files.segments().map(files.read) == before)
    #expect(files.warnings.isEmpty)
  }

  @Test func `a frame with a wrong byte is refused and named if others follow`() throws {
    try files.append([payload(1), payload(2), payload(3)])
    let path = try files.segments()[0]
    let offsets = TemporaryJournal.offsets(of: [40, 40])
    for index in offsets[1]..<offsets[2] {
      try files.change(path) { $0[index] ^= 0x20 }
      try expectRefusal(
        .damaged,
        [
          path, "at byte \(offsets[1])", "(position 2)", "position 3 follows intact",
          "reeve store repair",
        ]
      )
      try files.change(path) { $0[index] ^= 0x20 }
    }
  }

  @Test func `a journal that is cut between two frames can be continued`() throws {
    try files.append([payload(1), payload(2), payload(3)])
    let offset = TemporaryJournal.offsets(of: [40])[1]
    try files.change(try files.segments()[0]) { $0.removeSubrange(offset...) }
    #expect(try files.payloads() == [payload(1)])
    #expect(try files.open().append(payload(9)) == 2)
    #expect(try files.payloads() == [payload(1), payload(9)])
  }

  private func salvagedPositions() throws -> [UInt64] {
    var positions: [UInt64] = []
    try JournalFiles(directory: files.directory).salvage(of: 7) { position, _ in positions.append(position) }
    return positions
  }

  @Test func `a wrong byte hides only its frame from a repair, and none if it is in the header`() throws {
    try files.append([payload(1), payload(2), payload(3)])
    let path = try files.segments()[0]
    let offsets = TemporaryJournal.offsets(of: [40, 40])
    for index in Array(0..<64) + Array(offsets[1]..<offsets[2]) {
      try files.change(path) { $0[index] ^= 1 }
      #expect(try salvagedPositions() == (index < 64 ? [1, 2, 3] : [1, 3]))
      try files.change(path) { $0[index] ^= 1 }
    }
  }

  @Test func `a damaged last frame is refused if another segment follows`() throws {
    try files.append((0..<100).map { payload($0) })
    let path = try files.segments()[0]
    let last = TemporaryJournal.offsets(of: [Int](repeating: 40, count: 63))
    try files.change(path) { $0[last[62] + 30] ^= 1 }
    try expectRefusal(
      .damaged,
      [path, "at byte \(last[62])", "(position 63)", "reeve store repair"]
    )
  }

  @Test func `any wrong byte in a segment's header is refused`() throws {
    try files.append((0..<200).map { payload($0) })
    for path in try files.segments() {
      for index in 0..<64 {
        try files.change(path) { $0[index] ^= 0x20 }
        try expectRefusal(.damaged, [path, "at byte 0"])
        try files.change(path) { $0[index] ^= 0x20 }
      }
    }
  }

  @Test func `any missing segment is refused, even the last one`() throws {
    try files.append((0..<200).map { payload($0) })
    #expect(try files.segments().count == 4)
    for path in try files.segments() {
      let bytes = try files.read(path)
      try files.remove(path)
      try expectRefusal(.segmentMissing, [path + " is missing"])
      try files.write(bytes, to: path)
    }
    #expect(try files.payloads().count == 200)
  }

  @Test func `a repair can read the segments after a missing one`() throws {
    try files.append((0..<200).map { payload($0) })
    let segments = try files.segments()
    try files.remove(segments[2])
    try expectRefusal(.segmentMissing, ["reeve store repair"])
    let expected: [UInt64] = Array(1...126) + Array(190...200)
    #expect(try salvagedPositions() == expected)
  }

  @Test func `a segment with the name of another one is refused`() throws {
    try files.append([payload(1)])
    let other = try TemporaryJournal(segmentBytes: 8 << 10)
    try other.append((0..<200).map { payload($0) })
    try files.write(other.read(other.segments()[1]), to: files.segments()[0])
    try expectRefusal(.damaged, ["restore its name 00000000000000000064.segment"])
  }

  @Test func `a frame copied from another segment is ignored`() throws {
    try files.append((0..<70).map { payload($0) })
    let segments = try files.segments()
    let copied = try files.read(segments[1])[4096..<4160]
    // Copies the bytes to the same offset of a segment with another header.
    let other = try TemporaryJournal(segmentBytes: 16 << 10)
    try other.append([])
    try other.change(other.segments()[0]) { $0.replaceSubrange(4096..<4160, with: copied) }
    #expect(try other.payloads().isEmpty)
    #expect(other.warnings.count == 1)
  }

  @Test func `the journal of another cluster is refused, and both clusters are named`() throws {
    try files.append([payload(1)])
    let refusal = files.refusal(cluster: 0xAB)
    #expect(refusal?.code == .otherCluster)
    #expect(refusal?.description.contains("cluster 00000000000000000000000000000007, not to ") == true)
    #expect(refusal?.description.contains("000000000000000000000000000000ab") == true)
  }

  @Test func `a newer format is refused with the known version`() throws {
    try files.append([payload(1)])
    let path = try files.segments()[0]
    try files.change(path) { bytes in
      bytes[8] = 0x60
      bytes[9] = 0xEA
      let checksum = castagnoli(bytes[..<60])
      for index in 0..<4 { bytes[60 + index] = UInt8(truncatingIfNeeded: checksum >> UInt32(8 * index)) }
    }
    try expectRefusal(.newerFormat, [path, "has version 0.60, but this is Reeve "])
  }

  @Test func `an outdated format is refused with advice`() throws {
    try files.append([payload(1)])
    let path = try files.segments()[0]
    try files.change(path) { bytes in
      bytes[8] = 4
      bytes[9] = 0
      let checksum = castagnoli(bytes[..<60])
      for index in 0..<4 { bytes[60 + index] = UInt8(truncatingIfNeeded: checksum >> UInt32(8 * index)) }
    }
    try expectRefusal(.olderFormat, [path, "has version 0.0", "new data directory"])
  }

  @Test func `a payload that is damaged while the journal is open is not replayed`() throws {
    let journal = try files.open()
    _ = try journal.append(payload(1))
    try files.change(files.segments()[0]) { $0[4096 + 30] ^= 1 }
    let error = #expect(throws: JournalError.self) { try journal.replay { _, _ in } }
    #expect(error?.code == .damaged)
  }
}
