/// The state of a master, as shown to users.
package struct MasterView: Hashable, Sendable {
  /// `host:port`.
  package var address: String
  package var isLeading: Bool
  /// Number of the leader's turns that this standby hasn't received yet. `nil`: it hasn't caught up since its start.
  package var behind: Int?
  package var pid: Int
  /// Address of the HTTP API, as `host:port`. Empty: the master doesn't serve HTTP.
  package var http: String
  package var faults: MasterFaults
  package var version: String

  package init(
    address: String,
    isLeading: Bool,
    behind: Int?,
    pid: Int,
    http: String,
    faults: MasterFaults,
    version: String
  ) {
    self.address = address
    self.isLeading = isLeading
    self.behind = behind
    self.pid = pid
    self.http = http
    self.faults = faults
    self.version = version
  }
}
