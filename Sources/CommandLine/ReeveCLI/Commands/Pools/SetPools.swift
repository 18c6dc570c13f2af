import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveJobFile
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

struct SetPools: Command {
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
      out, and its other resources and attributes. Remove one with an empty value, as in --resource gpu=.

      A file replaces all settings of the pools in it, and leaves other pools alone. Running machines \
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
    if let other = pool.map({ "the pool \($0.quoted)" }) ?? settings.names.first {
      throw UsageError.conflict("--file", other, hint: "write all settings into the file")
    }
  }

  @concurrent func perform() async throws -> Int32 {
    let filePools = try file.map(Self.read)
    for _ in 1..<Self.triesMax {
      do { return try await set(filePools) } catch let refusal as Refusal where refusal.field == "previous" {}
    }
    return try await set(filePools)
  }

  /// A try fails if another command changes the pool between its reading and its writing.
  private static let triesMax = 20

  private func set(_ filePools: [MachinePool]?) async throws -> Int32 {
    try await connection.with { client in
      let existing = try await client.pools()
      let existingPools = try existing.map { try MachinePool($0.spec, field: "pools") }
      let pools = try filePools ?? [settings.pool(named: pool ?? "", among: existingPools)]
      // Unchanged arguments pass, because the machines may run another version.
      for pool in pools
      where pool.agentArguments != existingPools.first(where: { $0.name == pool.name })?.agentArguments {
        try Self.checkAgentArguments(of: pool)
      }
      try await send(pools, replacing: existing, client)
      let isNew = pools.map { pool in !existingPools.contains { $0.name == pool.name } }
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
      if !output.json { for pool in pools { try Self.noteOldMachines(of: pool, among: existing) } }
      await Self.warnOfTypos(in: pools, besides: existingPools, client)
      return ExitStatus.done
    }
  }

  /// Sets the pools. Errors name the keys of files.
  private func send(_ pools: [MachinePool], replacing existing: [Reeve_Api_V1_Pool], _ client: ClusterClient)
    async throws
  {
    try PoolCommand.set(pools).validate()
    let request = Reeve_Api_V1_SetPoolsRequest.with {
      $0.pools = pools.map { Reeve_Api_V1_PoolSpec($0) }
      $0.checkPrevious = file == nil
      $0.previous = existing.map(\.spec).filter { $0.name == pool }
    }
    do { try await client.change { try await $0.cluster.setPools(request, options: $0.options) } } catch var
      refusal as Refusal
    {
      if let (key, field) = Reeve_Api_V1_PoolSpec.fieldsByKey.first(where: {
        refusal.field.contains($0.value)
      }) {
        refusal.field.replace(field, with: key, maxReplacements: 1)
      }
      throw refusal
    }
  }

  /// Rejects arguments with which each agent would exit at once.
  private static func checkAgentArguments(of pool: MachinePool) throws {
    // The programs of drivers exist only on the machines.
    let words = zip([""] + pool.agentArguments, pool.agentArguments).filter { previousWord, word in
      previousWord != "--driver" && word != "--driver" && !word.hasPrefix("--driver=")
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
  private static func noteOldMachines(of pool: MachinePool, among existing: [Reeve_Api_V1_Pool]) throws {
    guard let existingPool = existing.first(where: { $0.spec.name == pool.name }) else { return }
    var comparablePool = try MachinePool(existingPool.spec, field: "pools")
    comparablePool.machinesMax = pool.machinesMax
    comparablePool.idle = pool.idle
    comparablePool.hourlyPrice = pool.hourlyPrice
    comparablePool.finishWithin = pool.finishWithin
    comparablePool.joinWithin = pool.joinWithin
    comparablePool.keepOutputs = pool.keepOutputs
    let count = Int(existingPool.orderedCount) + existingPool.starting + existingPool.running
    guard comparablePool != pool, count > 0 else { return }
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

  /// A pool can bring a new resource, so only names that resemble a known one get a warning.
  private static func warnOfTypos(
    in pools: [MachinePool],
    besides existing: [MachinePool],
    _ client: ClusterClient
  ) async {
    var known = Set(existing.flatMap(\.units).map(\.name) + [CustomResourceAmount.gpuName])
    let names = Set(pools.flatMap(\.units).map(\.name)).subtracting(known)
    guard !names.isEmpty, let nodes = try? await client.nodes() else { return }
    for node in nodes { known.formUnion(node.customResources.keys) }
    let typos = names.subtracting(known).sorted().filter { nearest(to: $0, among: known) != nil }
    typos.map { Refusal.unknownResource($0, known: known, field: "") }.report()
  }

  private static func warnIfUnreachable(_ client: ClusterClient) async {
    let addresses = ((try? await client.masters()) ?? []).compactMap { try? Address(parsing: $0.address) }
    guard !addresses.isEmpty, addresses.allSatisfy(\.isLoopback) else { return }
    StandardError.notice(
      "the cluster listens only on \(addresses.list), so other machines can't join it",
      hint: "unless the pool's agents run on this machine, restart the cluster with --address HOST:PORT"
    )
  }
}
