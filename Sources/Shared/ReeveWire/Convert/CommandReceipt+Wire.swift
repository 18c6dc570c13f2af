import FoundationEssentials
import ReeveModel

extension Reeve_V1_CommandReceipt {
  init(_ receipt: CommandReceipt) {
    self.init()
    user = receipt.id.user
    key = receipt.id.key
    fingerprint = receipt.id.fingerprint
    issuedMicros = receipt.issued.microseconds
    nextAttempt = receipt.nextAttempt.rawValue
    switch receipt.outcome {
    case .count(let number): count = Int64(number)
    case .credential(let record): credential = Reeve_V1_CredentialRecord(record)
    case .response(let bytes): response = Data(bytes)
    }
  }
}

extension CommandReceipt {
  init(wire: Reeve_V1_CommandReceipt) throws(WireError) {
    let outcome: Outcome
    switch wire.outcome {
    case .count(let count): outcome = .count(Int(count))
    case .credential(let record): outcome = .credential(try CredentialRecord(wire: record))
    case .response(let bytes): outcome = .response([UInt8](bytes))
    case nil: throw WireError("outcome", "missing, or unknown to this version")
    }
    let id = CommandID(user: wire.user, key: wire.key, fingerprint: wire.fingerprint)
    let issued = try WallTime("issued_micros", wire: wire.issuedMicros)
    self.init(id: id, outcome: outcome, issued: issued, nextAttempt: AttemptID(wire.nextAttempt))
  }
}

extension Reeve_V1_ReceiptIssued {
  init(_ receipt: CommandReceipt, changes: Int) {
    self.init()
    self.receipt = Reeve_V1_CommandReceipt(receipt)
    self.changes = UInt32(changes)
  }
}
