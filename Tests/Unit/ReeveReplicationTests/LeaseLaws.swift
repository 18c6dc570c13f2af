import ReeveReplication
import Testing

/// Checks the laws of every lease. `take` lets the master at an address try to lead. `nil`: another master
/// leads.
func checkLease(_ take: (_ address: String) throws -> (any Lease)?) throws {
  let one = "127.0.0.1:1"
  let other = "127.0.0.1:2"
  var first = try take(one)
  #expect(first?.isHeld == true)
  #expect(try take(other) == nil)
  first?.renew()
  #expect(first?.isHeld == true)
  first?.listens(at: one, http: "h:1")
  #expect(first?.masters().first?.address == one)
  #expect(try take(other) == nil)
  first?.handOver(to: other)
  first?.release()
  first = nil
  let second = try #require(try take(other))
  #expect(second.isHeld)
  second.listens(at: other, http: "h:2")
  #expect(second.masters().first?.address == other)
  #expect(second.masters().first?.http == "h:2")
  second.release()
}
