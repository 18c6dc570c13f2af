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
      let known = try await client.pools().pools.map(\.pool)
      let pools = try listed ?? [settings.pool(named: pool ?? "", among: known)]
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
      return ExitStatus.done
    }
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
