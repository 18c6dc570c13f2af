import Foundation
import ReeveModel
import ReeveRuntime
import Synchronization

/// The cluster of a node, and the highest generation that the node has obeyed.
///
/// Both are written to disk before they take effect. The first line of the file contains the format and its
/// version, the second the cluster's ID in hexadecimal, and the third the generation as `term.number`.
/// Later releases may add lines.
final class FencingRecord: Sendable {
  private struct State {
    var cluster: ClusterID?
    var obeyed = Generation.none
  }

  /// The path of the file. `nil`: the node ends with this process.
  private let path: String?
  private let state: Mutex<State>
  private static let format = "reeve fence 1"

  /// Reads the file. A new node has none, and obeys any generation.
  init(directory: String) throws {
    let path = directory + "/fence"
    self.path = path
    guard FileManager.default.fileExists(atPath: path) else {
      state = Mutex(State())
      return
    }
    let lines = try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n")
    guard lines.count >= 3, lines[0] == Self.format, let cluster = UInt128(lines[1], radix: 16),
      let obeyed = Self.generation(lines[2])
    else {
      throw Refusal(
        .invalid,
        field: "data",
        "\"\(path)\" is damaged or from a newer version: expected the lines \"\(Self.format)\", the "
          + "cluster ID and the last generation",
        hint: "restore the file, or remove the node's directory if none of its tasks is running"
      )
    }
    state = Mutex(State(cluster: ClusterID(value: cluster), obeyed: obeyed))
  }

  /// Creates the record of a node that ends with this process.
  init() {
    path = nil
    state = Mutex(State())
  }

  /// The cluster of the node. `nil`: it hasn't met a master yet.
  var cluster: ClusterID? { state.withLock { $0.cluster } }
  var obeyed: Generation { state.withLock { $0.obeyed } }

  /// Binds the node to the first cluster that it meets.
  func bind(to cluster: ClusterID) throws {
    try state.withLock { state in
      guard let storedCluster = state.cluster else {
        return try write(State(cluster: cluster, obeyed: state.obeyed), to: &state)
      }
      guard storedCluster == cluster else {
        throw Refusal(
          .conflict,
          field: "master",
          "the master belongs to cluster \(cluster), not to \(storedCluster)",
          hint: "use another --data directory, or the node's own master"
        )
      }
    }
  }

  func obey(_ generation: Generation) throws {
    try state.withLock { state in
      try write(State(cluster: state.cluster, obeyed: generation), to: &state)
    }
  }

  private func write(_ newState: State, to state: inout State) throws {
    // The node obeys no generation before it knows its cluster.
    guard let cluster = newState.cluster else { return }
    if let path {
      try writeWhole(
        "\(Self.format)\n\(cluster)\n\(newState.obeyed.term).\(newState.obeyed.number)\n",
        to: path
      )
    }
    state = newState
  }

  private static func generation(_ text: Substring) -> Generation? {
    let parts = text.split(separator: ".")
    guard parts.count == 2, let term = UInt32(parts[0]), let number = UInt64(parts[1]) else { return nil }
    return Generation(term: Term(term), number: number)
  }
}
