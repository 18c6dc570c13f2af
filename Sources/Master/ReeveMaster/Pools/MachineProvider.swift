package import ReeveModel

/// Starts, lists and stops the machines of one pool. Each function returns within a limited time.
package protocol MachineProvider: Sendable {
  /// Returns the machines that have the tags of this cluster and pool, and that still exist.
  func list() async throws(ProviderFailure) -> [ListedMachine]

  /// Starts machines that run the shell script `userData`. A repeated key starts nothing twice.
  /// - Returns: The number of machines that exist for the key.
  func start(count: Int, key: String, userData: String) async throws(ProviderFailure) -> Int

  /// Stops machines. They may be stopping or gone already.
  func stop(_ ids: [String]) async throws(ProviderFailure)

  /// Whether machines can wait in a queue before they start.
  var hasQueue: Bool { get }
}

extension MachineProvider {
  package var hasQueue: Bool { false }
}
