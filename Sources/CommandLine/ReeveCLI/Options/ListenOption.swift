import ArgumentParser
import ReeveClient
import ReeveRuntime
import ReeveModel

/// The address of a master or a rack scheduler.
struct ListenOption: ParsableArguments {
  @Option(
    help: ArgumentHelp("Address to listen on (default: 127.0.0.1, any free port)", valueName: "host:port"),
    transform: { try Address(parsing: $0) }
  )
  var address = RoleOptions.defaultAddress
}
