import Foundation
import ReeveReplication
import Testing

@Suite("Term file") struct TermFileTests {
  private let files: TemporaryJournal
  private var directory: String { files.directory }

  init() throws { files = try TemporaryJournal() }

  private func open(_ known: TermFile.Record?, after position: UInt64 = 0) throws -> FileJournal {
    try FileJournal(
      under: FileLease(taking: directory),
      warn: { _ in },
      expecting: JournalExpectation(cluster: 7, after: position, termRecord: known)
    )
  }

  @Test func `the highest term never decreases, and survives a restart`() throws {
    var file: TermFile? = try TermFile(in: directory, of: 7)
    #expect(file?.record == nil)
    try file?.begin(3, at: 10)
    try file?.reached(40)
    try file?.reached(20)
    file = try TermFile(in: directory, of: 7)
    #expect(file?.record == TermFile.Record(highest: 3, term: 3, position: 40))
    // An older journal is accepted: the next leader still takes a higher term.
    try file?.accept(1, at: 5)
    file = try TermFile(in: directory, of: 7)
    #expect(file?.record == TermFile.Record(highest: 3, term: 1, position: 5))
  }

  @Test func `a term file that is damaged or of another cluster is refused`() throws {
    try TermFile(in: directory, of: 7).begin(1, at: 1)
    #expect(throws: JournalError.self) { try TermFile(in: directory, of: 8) }
    try Data("reeve-term 2 7 x".utf8).write(to: URL(filePath: directory + "/term"))
    let error = #expect(throws: JournalError.self) { try TermFile(in: directory, of: 7) }
    #expect(error?.code == .damaged)
  }

  @Test func `no flipped bit changes the record, because the second copy replaces a damaged one`() throws {
    let master = try FileLease(taking: directory + "/master").directory
    try TermFile(in: master, of: 7).begin(25, at: 310)
    for path in [master + "/term", directory + "/term"] {
      for bit in 0..<40 * 8 {
        try files.change(path) { $0[bit / 8] ^= 1 << (bit % 8) }
        #expect(try TermFile.read(in: master, of: 7) == TermFile.Record(highest: 25, term: 25, position: 310))
        try files.change(path) { $0[bit / 8] ^= 1 << (bit % 8) }
      }
    }
  }

  @Test func `a journal that ends too early is refused, and not replaced`() throws {
    try files.append([[1], [2], [3]])
    let whole = TermFile.Record(highest: 2, term: 2, position: 3)
    #expect(try open(whole).nextPosition == 4)
    let longer = TermFile.Record(highest: 2, term: 2, position: 4)
    #expect(throws: JournalError.self) { try open(longer) }
    for segment in try files.segments() { try files.remove(segment) }
    let error = #expect(throws: JournalError.self) { try open(whole) }
    for words in ["position 3", "restore the latest files", "reeve store reset"] {
      #expect(error?.description.contains(words) == true, "\(words)")
    }
    // A snapshot doesn't replace the journal, because it lacks the later entries.
    #expect(throws: JournalError.self) { try open(whole, after: 3) }
    #expect(try files.segments().isEmpty)
    #expect(try open(TermFile.Record(highest: 2, term: 2, position: 0)).nextPosition == 1)
  }
}
