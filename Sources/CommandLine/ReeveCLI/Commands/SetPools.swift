import ArgumentParser
import ReeveClient
import ReeveJobFile
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct SetPools: Verb {
  static let configuration = CommandConfiguration(
    commandName: "set",
    abstract: "Add or change a pool, or all pools of a file",
    usage: """
      reeve pools set <pool> [options]
      reeve pools set -f <file>
      """,
    discussion: """
      Examples:
        reeve pools set mine --provider ./machines.sh --cpus 8 --memory 15GiB
        reeve pools set mine --max 20
        reeve pools set -f pools.yaml

      A new pool needs --provider, --cpus and --memory. An existing pool keeps the settings that you leave \
      out. A file replaces all settings of the pools in it, and leaves other pools alone. Running machines \
      keep their size. A pool that has failed is retried at once.
      """
  )

  @Argument(help: ArgumentHelp("Name of the pool", valueName: "pool")) var pool: String?

  @Option(
    name: [.customShort("f"), .long],
    help: ArgumentHelp("YAML or JSON file with pools, or - for standard input", valueName: "file"),
    completion: .file(extensions: ["yaml", "yml", "json"])
  )
  var file: String?

  @OptionGroup var settings: PoolOptions
  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    guard file != nil else {
      guard pool == nil else { return }
      throw UsageError("missing pool", hint: "name a pool, or a file with -f")
    }
    guard let other = pool.map({ "the pool \($0.quoted)" }) ?? settings.names.first else { return }
    throw UsageError.conflict("--file", other, hint: "write all settings into the file")
  }

  @concurrent func perform() async throws -> Int32 {
    let listed = try file.map(Self.read)
    return try await connection.with { client in
      let views = try await client.pools().pools
      let known = views.map(\.pool)
      let pools = try listed ?? [settings.pool(named: pool ?? "", among: known)]
      // Unchanged arguments pass, because the machines may run another version.
      for pool in pools
      where pool.agentArguments != known.first(where: { $0.name == pool.name })?.agentArguments {
        try Self.checkAgentArguments(of: pool)
      }
      _ = try await client.order(.pools(.set(pools)), [])
      let isNew = pools.map { pool in !known.contains { $0.name == pool.name } }
      output.report(
        [Field("pools", .strings(pools.map(\.name)))],
        line: zip(pools, isNew).map { "\($1 ? "added" : "updated") pool \($0.name)" }.joined(separator: "\n")
      )
      if !output.json, isNew.contains(true) { await Self.warnIfUnreachable(client) }
      if !output.json, zip(pools, isNew).contains(where: { $1 && $0.provider == "aws" }) {
        StandardError.notice(
          "the credentials and the instance types aren't checked with AWS yet",
          hint: "run `reeve pools` after your first submission to see any errors"
        )
      }
      if !output.json { for pool in pools { Self.noteOldMachines(of: pool, among: views) } }
      return ExitStatus.done
    }
  }

  /// Rejects arguments with which each agent would exit at once.
  private static func checkAgentArguments(of pool: MachinePool) throws {
    // The programs of drivers exist only on the machines.
    let words = zip([""] + pool.agentArguments, pool.agentArguments).filter { before, word in
      before != "--driver" && word != "--driver" && !word.hasPrefix("--driver=")
    }.map(\.1)
    guard !words.isEmpty else { return }
    do { _ = try AgentRole.parse(words) } catch {
      let problem = AgentRole.message(for: error).prefix { $0 != "\n" }
      throw UsageError(
        "invalid agentArguments of pool \(pool.name.quoted): \(problem)",
        hint: "see `reeve help agent`"
      )
    }
  }

  /// Says if a change concerns only machines that start from now on.
  private static func noteOldMachines(of pool: MachinePool, among views: [PoolView]) {
    guard let old = views.first(where: { $0.pool.name == pool.name }) else { return }
    var same = old.pool
    (same.machinesMax, same.idle, same.hourlyPrice) = (pool.machinesMax, pool.idle, pool.hourlyPrice)
    (same.finishWithin, same.joinWithin, same.keepOutputs) = (
      pool.finishWithin, pool.joinWithin, pool.keepOutputs
    )
    let count = old.ordered + old.starting + old.running
    guard same != pool, count > 0 else { return }
    StandardError.notice(
      "the old settings still apply to \(Amounts.count(count, "machine")) of pool \(pool.name.quoted)",
      hint: "to replace them when they are idle, set --max 0, and raise it again later"
    )
  }

  private static func read(_ file: String) throws -> [MachinePool] {
    let bytes = try readFile(file)
    // Standard input and pipes have no directory of their own.
    let slash = file.hasPrefix("/dev/") ? nil : file.lastIndex(of: "/")
    return try PoolFile.read(bytes, in: try wholePath(slash.map { String(file[...$0]) } ?? "."))
  }

  private static func warnIfUnreachable(_ client: ReeveClient) async {
    let addresses = ((try? await client.masters()) ?? []).compactMap { try? Address(parsing: $0.address) }
    guard !addresses.isEmpty, addresses.allSatisfy(\.isLoopback) else { return }
    StandardError.notice(
      "the cluster listens only on \(addresses.list), so other machines can't join it",
      hint: "unless the pool's agents run on this machine, restart the cluster with --address HOST:PORT"
    )
  }
}
