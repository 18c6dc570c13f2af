import ReeveReplication
import Testing

@Suite("File journal: damage covered by a snapshot") struct CoveredDamageTests {
  private let files: TemporaryJournal
  private static let count: UInt64 = 300
  /// Number of 64-byte frames in a segment of 8 KiB. The end mark needs space, too.
  private static let perSegment: UInt64 = 63

  init() throws {
    files = try TemporaryJournal(segmentBytes: 8 << 10)
    try files.append((0..<Int(Self.count)).map { payload($0) })
  }

  /// Changes one byte in the frame of each position.
  private func harm(_ positions: some Sequence<UInt64>, at byte: Int = 30) throws {
    for position in positions {
      let index = Int(position - 1)
      let path = try files.segments()[index / Int(Self.perSegment)]
      let offset = TemporaryJournal.blockBytes + index % Int(Self.perSegment) * 64
      try files.change(path) { $0[offset + byte] ^= 0x20 }
    }
  }

  private func bytes() throws -> [[UInt8]] { try files.segments().map(files.read) }

  private func expectReplay(after position: UInt64, through end: UInt64 = count) throws {
    var found: [UInt64] = []
    try files.open(after: position).replay { position, bytes in
      found.append(position)
      #expect(bytes == payload(Int(position) - 1))
    }
    #expect(found == Array(position + 1..<end + 1))
  }

  private func expectRefusal(after position: UInt64, _ words: String) throws {
    let before = try bytes()
    let error = #expect(throws: JournalError.self) { try files.open(after: position) }
    #expect(error?.description.contains(words) == true, "\(error?.description ?? "")")
    #expect(try bytes() == before)
  }

  @Test func `a damaged frame is skipped, whichever byte is wrong, and left unchanged`() throws {
    for index in 0..<64 {
      try harm([80], at: index)
      let before = try bytes()
      let warned = files.warnings.count
      try expectReplay(after: 100)
      #expect(files.warnings.count == warned + 1)
      #expect(files.warnings.last?.contains("(positions 80 to 80)") == true)
      #expect(try bytes() == before)
      try harm([80], at: index)
    }
  }

  @Test func `any damaged range is skipped if the snapshot covers it`() throws {
    try harm(64...70)
    try harm([75])
    try harm(90...100)
    try expectReplay(after: 100)
    #expect(files.warnings.count == 3)
    #expect(files.warnings.last?.contains("positions 90 to 100)") == true)
  }

  @Test func `a reader beside the writer skips the damage, too`() throws {
    try harm(90...100)
    let reader = JournalFiles(directory: files.directory)
    var next: UInt64 = 101
    try reader.read(after: 100, through: 250) { position, found in
      #expect(position == next && found == payload(Int(position) - 1))
      next += 1
    }
    #expect(next == 251)
    #expect(throws: JournalError.self) { try reader.read(after: 99, through: 250) { _, _ in } }
    try harm([101])
    #expect(throws: JournalError.self) { try reader.read(after: 100, through: 250) { _, _ in } }
  }

  @Test func `damage beyond the snapshot is refused`() throws {
    try harm([80, 101])
    try expectRefusal(after: 100, "(position 101)")
    try harm([101])
    try harm(100...101)
    try expectRefusal(after: 100, "(position 100)")
  }

  @Test func `a torn tail after skipped damage is cut off, and the journal continues`() throws {
    try harm([260, 261])
    try harm([300])
    do {
      let journal = try files.open(after: 280)
      #expect(files.warnings.count == 2)
      #expect(files.warnings.first?.contains("positions 260 to 261)") == true)
      #expect(files.warnings.last?.contains("(position 300,") == true)
      #expect(try journal.append(payload(299)) == 300)
    }
    try expectReplay(after: 280)
    #expect(files.warnings.count == 3)
  }

  @Test func `damage at the end is refused, even if the snapshot covers it`() throws {
    try harm([300])
    try expectRefusal(after: 300, "ends at position 299, but a snapshot at position 300 exists")
    try harm([299])
    try expectRefusal(after: 299, "ends at position 298, but a snapshot at position 299 exists")
  }
}
