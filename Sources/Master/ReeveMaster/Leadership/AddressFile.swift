import Foundation
import ReeveModel
package import ReeveRuntime

/// Writes the addresses of the masters to `DATA/address`, so that clients on this machine find them.
///
/// The leader comes first. A master continues if the file can't be written. `warn` then gets a sentence for
/// the user.
package func publish(_ addresses: [Address], in data: String, warn: (String) -> Void) {
  let path = data + "/address"
  let text = addresses.list + "\n"
  // After most restarts the file is up to date, and nothing is written.
  guard FileManager.default.contents(atPath: path) != Data(text.utf8) else { return }
  do {
    try writeWhole(text, to: path)
  } catch {
    warn(
      "\(error.message); clients can't find this master through \(data), so set "
        + "REEVE_ADDRESS=\(addresses.list) for them"
    )
  }
}

/// Reads the addresses that `publish` has written.
/// - Throws: `unavailable` if no master has written any yet.
func publishedAddresses(in data: String) throws(Refusal) -> [Address] {
  let bytes = FileManager.default.contents(atPath: data + "/address")?.filter { $0 > 0x20 } ?? Data()
  guard let addresses = try? [Address](parsing: String(decoding: bytes, as: UTF8.self), field: "address")
  else {
    throw Refusal(.unavailable, "the master hasn't written its address yet", hint: "try again in a moment")
  }
  return addresses
}
