import ArgumentParser
import CGlibc
import Glibc
import ReeveClient
import ReeveEtcd
import ReeveMaster
import ReeveRuntime
import ReeveModel
import ReeveOutput
import ReeveReplication

/// The option for a store that masters on several machines share.
struct StoreOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Keep the journal in this etcd cluster [env: REEVE_STORE]",
      discussion: "Write etcd://HOST:PORT,HOST:PORT. Masters on several machines need it. "
        + "If etcd is far away, add ?lease=10s (default: 3s).",
      valueName: "url"
    ),
    transform: { text in
      _ = try EtcdURL(parsing: text)
      return text
    }
  )
  var store: String?

  /// Child processes get the store in this variable, because its address may contain a password. Other users
  /// could read it in the arguments.
  static let variable = "REEVE_STORE"

  var url: EtcdURL? {
    get throws { try (store ?? ClusterAddress.variable(Self.variable)).map { try EtcdURL(parsing: $0) } }
  }

  /// Checks that the store suits the data directory, and passes it on to child processes.
  func pass(for data: String?) throws {
    let layout = StoreLayout(data ?? ClusterAddress.dataDirectory())
    try layout.check(usesEtcd: url != nil)
    try layout.checkToken()
    if let store { setenv(Self.variable, store, 1) }
  }
}

extension Refusal {
  /// Converts an error of the journal or of its store.
  init(_ error: JournalError) {
    self.init(
      [.inputOutput, .unreachable].contains(error.code) ? .unavailable : .conflict,
      error.message,
      hint: error.hint
    )
  }
}
