import ArgumentParser
import ReeveClient
import ReeveMaster
import ReeveRuntime
import ReeveModel

/// Options for snapshots of the master's state.
struct SnapshotOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Growth of the journal between two snapshots (default: 16MiB)",
      discussion: "The journal always grows by at least half of a snapshot.",
      valueName: "size"
    ),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var snapshotEvery = Int64(MasterOptions.defaultSnapshotBytes)

  /// The growth of the journal between two snapshots, in bytes.
  var every: Int { Int(snapshotEvery) }
}
