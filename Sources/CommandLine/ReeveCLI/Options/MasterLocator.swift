import ArgumentParser
import ReeveClient
import ReeveRuntime
import ReeveModel
import ReeveOutput

/// Options for finding the masters.
struct MasterLocator: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Addresses of the masters, comma-separated [env: REEVE_ADDRESS]",
      discussion: "The default comes from the data directory.",
      valueName: "host:port"
    )
  )
  var master: String?

  @Option(
    help: ArgumentHelp(
      "File with the cluster's token [env: REEVE_TOKEN_FILE]",
      discussion: "The default is `token` in the data directory.",
      valueName: "file"
    )
  )
  var tokenFile: String?

  /// - Parameter directory: Keeps the addresses that are learned later.
  /// - Returns: The masters, and the cluster's token.
  /// - Throws: If the addresses or the token can't be read.
  func find(storedIn directory: String? = ClusterAddress.configurationDirectory()) throws -> (
    MasterEndpoints, Token
  ) {
    let addresses = try master.map { try [Address](parsing: $0, field: "--master") }
    let path = tokenFile ?? ClusterAddress.tokenFile()
    return (
      MasterEndpoints(try addresses ?? ClusterAddress.findMasters().addresses, storedIn: directory),
      try Token.readTrusted(path)
    )
  }
}
