package import ReeveModel
package import ReeveRuntime

/// The options of a rack scheduler process.
package struct RackOptions: Sendable {
  /// The names of the racks that belong to this process. It also serves racks that the master assigns.
  package var names: [String]
  package var masters: MasterEndpoints
  package var token: Token
  let certificate: ProcessCertificate
  /// The address to listen on. Port 0: any free port.
  package var address: Address
  /// The address for agents. `nil`: the one that the process listens on.
  package var advertised: Address?
  package var locality: LocalityPolicy
  /// The longest time that a launch waits for a node with its data.
  package var localityWait: TimeSpan

  package init(
    names: [String],
    masters: MasterEndpoints,
    token: Token,
    address: Address,
    advertised: Address? = nil,
    locality: LocalityPolicy,
    localityWait: TimeSpan
  ) {
    self.names = names
    self.masters = masters
    self.token = token
    certificate = ProcessCertificate(.rack, issuedBy: Authority(token))
    self.address = address
    self.advertised = advertised
    self.locality = locality
    self.localityWait = localityWait
  }
}
