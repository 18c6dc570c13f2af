import Foundation
import ReeveMaster
import ReeveRuntime
import ReeveTestSupport
import Testing

@Suite("Master: address file") struct AddressFileTests {
  private let data = FileManager.default.temporaryDirectory.path + "/reeve-address-" + UUID().uuidString
  private let address = Address(host: "127.0.0.1", port: 7070)

  private func published(_ address: Address) throws -> [String] {
    var warnings: [String] = []
    publish([address], in: data) { warnings.append($0) }
    return warnings
  }

  @Test func `the file is written, updated if the address changes, and otherwise left alone`() throws {
    let files = FileManager.default
    try files.createDirectory(atPath: data, withIntermediateDirectories: true)
    defer { try? files.removeItem(atPath: data) }
    for port in [7070, 7071, 7070] {
      #expect(try published(Address(host: "127.0.0.1", port: port)).isEmpty)
      #expect(try String(contentsOfFile: data + "/address", encoding: .utf8) == "127.0.0.1:\(port)\n")
    }
    // This directory blocks the temporary file, so that another write would fail.
    try files.createDirectory(atPath: data + "/address.new", withIntermediateDirectories: false)
    #expect(try published(address).isEmpty)
  }

  @Test func `an unwritable file causes a warning that names the address to use`() throws {
    let warnings = try published(address)
    #expect(warnings.count == 1)
    #expect(warnings.first?.contains("can't write \"\(data)/address\"") == true)
    #expect(warnings.first?.contains("set REEVE_ADDRESS=127.0.0.1:7070") == true)
  }
}
