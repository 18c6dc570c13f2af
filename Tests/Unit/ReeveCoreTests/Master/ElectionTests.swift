import ReeveCore
import ReeveModel
import Testing

@Suite("Election") struct ElectionTests {
  var election = Election()

  private static func master(_ address: String, _ faults: MasterFaults = [], at position: UInt64 = 9)
    -> Election.Candidate
  {
    Election.Candidate(address: address, faults: faults, position: position)
  }

  private mutating func successor(_ faults: MasterFaults, _ standby: Election.Candidate, at seconds: Int64)
    -> String?
  {
    election.successor(
      of: Self.master("a", faults),
      among: [standby],
      at: Instant(microseconds: seconds * 1_000_000)
    )
  }

  @Test func `clients rank the names of faults like the masters`() {
    #expect(MasterFaults(names: MasterFaults.all.names) == .all)
    #expect(MasterFaults(names: ["archive", "disk"]) < MasterFaults(names: ["journal"]))
  }

  @Test func `the successor campaigns first, then the healthiest, and then all`() {
    let all = [Self.master("a", .disk), Self.master("b", .archive), Self.master("c", .journal)]
    func campaigners(_ successor: String, isLate: Bool = false) -> [Bool] {
      all.map { Election.campaigns($0, among: all, successor: successor, isLate: isLate) }
    }
    #expect(campaigners("a") == [true, false, false])
    #expect(campaigners("gone") == [false, true, false])
    #expect(campaigners("a", isLate: true) == [true, true, true])
  }

  @Test mutating func `a leader hands over only if its fault and the health of the standby last`() {
    let healthy = Self.master("b")
    let full = Self.master("b", .disk)
    let answers = [
      successor(.disk, healthy, at: 0), successor([], healthy, at: 3), successor(.disk, healthy, at: 4),
      successor(.disk, full, at: 7), successor(.disk, healthy, at: 8), successor(.disk, healthy, at: 10),
    ]
    #expect(answers.allSatisfy { $0 == nil })
    let last = successor(.disk, healthy, at: 11)
    #expect(last == "b")
  }

  @Test mutating func `a leader keeps serving if the standby is impaired or hangs`() {
    for standby in [Self.master("b", .archive), Self.master("c", at: 8)] {
      let answers = [successor(.disk, standby, at: 0), successor(.disk, standby, at: 60)]
      #expect(answers == [nil, nil])
    }
  }
}
