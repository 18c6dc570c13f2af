import ArgumentParser
import ReeveClient
import ReeveRuntime
import ReeveModel
import ReeveOutput
import ReeveRack

struct RackRole: Command {
  static let configuration = CommandConfiguration(
    commandName: "rack",
    abstract: "Run a rack scheduler",
    discussion: """
      Example:
        reeve rack --master 10.0.0.1:7070 --address 10.0.0.2:7071 --token-file token

      The master assigns each rack to a running rack scheduler. If a rack scheduler is away for three \
      seconds, another one takes over its racks. Running tasks continue.
      """
  )

  @Option(
    help: ArgumentHelp(
      "Reserve this rack for this process (repeatable)",
      discussion: """
        The rack returns to this process after a restart. The master can assign more racks to it.
        """,
      valueName: "rack"
    )
  )
  var name: [String] = []

  func validate() throws {
    for rackName in name { try check(rackName, of: "rack", as: "--name") }
    if let duplicateName = name.first(where: { rackName in name.count { $0 == rackName } > 1 }) {
      throw UsageError("--name \(duplicateName.quoted) is given twice", hint: "name each rack once")
    }
  }

  @OptionGroup var locality: LocalityOptions
  @OptionGroup var locator: MasterLocator
  @OptionGroup var listening: ListenOption
  @OptionGroup var role: RoleOptions
  @OptionGroup var reach: AdvertiseOption
  @OptionGroup var metrics: MetricsOption

  var yields: Bool { BatchPolicy.yieldsFully }

  @concurrent func perform() async throws -> Int32 {
    role.begin()
    let (masters, token) = try locator.find()
    let options = RackOptions(
      names: name,
      masters: masters,
      token: token,
      address: listening.address,
      advertised: reach.advertise,
      locality: locality.locality ?? .prefer,
      localityWait: locality.localityWait ?? LocalityOptions.defaultWait
    )
    try await metrics.start()
    try await runRack(options)
    return ExitStatus.done
  }
}
