import ReeveReplication
import Testing

@Suite("Journal: reading during writes") struct JournalTailTests {
  private func payload(_ number: Int) -> [UInt8] {
    // Some payloads are longer than a segment or a read buffer. Random bytes can't be compressed.
    let count = [3, 700, 5_000, 300_000][number % 4]
    var random = UInt32(truncatingIfNeeded: number) &+ 1
    return (0..<count).map { _ in
      random = random &* 1_664_525 &+ 1_013_904_223
      return UInt8(random >> 24)
    }
  }

  @Test func `the tail returns each payload once, in order and across segments`() throws {
    let files = try TemporaryJournal()
    let tail = JournalTail(directory: files.directory, cluster: 7, after: 0)
    try tail.read { _, _ in Issue.record("there is no journal yet") }
    var found: [Int] = []
    func look() throws {
      try tail.read { position, payload in
        #expect(payload == self.payload(Int(position)))
        found.append(Int(position))
      }
    }
    var next = 1
    for round in 0..<6 {
      // Another leader opens the journal in each round.
      let journal = try files.open()
      for _ in 0..<(round * 3) {
        _ = try journal.append(payload(next))
        next += 1
        if next % 5 == 0 { try look() }
      }
      try look()
      #expect(found == Array(1..<next))
    }
    #expect(try files.segments().count > 3)
    var late: [Int] = []
    try JournalTail(directory: files.directory, cluster: 7, after: 20).read { position, _ in
      late.append(Int(position))
    }
    #expect(late == Array(21..<next))
  }

  /// A standby must not accept a damaged payload, because it would lead with it.
  @Test func `a wrong byte never leads to a wrong payload`() throws {
    let files = try TemporaryJournal()
    let written = [1, 2, 3].map { [UInt8](repeating: $0, count: 40) }
    try files.append(written)
    let path = try files.segments()[0]
    let end = TemporaryJournal.offsets(of: [40, 40, 40])[3]
    for index in 0..<end {
      try files.change(path) { $0[index] ^= 0x20 }
      var found: [[UInt8]] = []
      try? JournalTail(directory: files.directory, cluster: 7, after: 0).read { found.append($1) }
      #expect(written.starts(with: found), "byte \(index)")
      try files.change(path) { $0[index] ^= 0x20 }
    }
  }

  @Test func `trimmed entries are reported missing, and the journal of another cluster is refused`() throws {
    let files = try TemporaryJournal()
    try files.append((1...12).map(payload))
    try JournalFiles(directory: files.directory).trim(through: 11)
    let trimmed = #expect(throws: JournalError.self) {
      try JournalTail(directory: files.directory, cluster: 7, after: 0).read { _, _ in }
    }
    #expect(trimmed?.code == .segmentMissing)
    let other = #expect(throws: JournalError.self) {
      try JournalTail(directory: files.directory, cluster: 8, after: 11).read { _, _ in }
    }
    #expect(other?.code == .otherCluster)
  }
}
