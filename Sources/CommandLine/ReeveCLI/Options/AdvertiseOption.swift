import ArgumentParser
import ReeveRuntime
import ReeveModel

/// The option for a public address that differs from the one on which a role listens.
struct AdvertiseOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Address that other machines use (default: --address)",
      discussion: "Set it if a proxy or NAT changes the address.",
      valueName: "host:port"
    ),
    transform: { try Address(parsing: $0) }
  )
  var advertise: Address?
}
