import GRPCCore
import ReeveAPI
import ReeveClient
import ReeveJobFile
import ReeveModel
import SwiftProtobuf

/// Lists the accounts of users. An account is a role.
enum Sacctmgr: SlurmCommand {
  enum Option: String, GetoptOption {
    case noHeader = "noheader|n", parsable = "parsable|p", parsable2 = "parsable2|P"
    // Lists always have the associations, and nothing needs a confirmation.
    case associations = "associations|s|immediate|i|readonly|r|quiet|Q"
  }

  static let usage = "[OPTIONS] list users|associations|accounts|clusters|qos [NAME] [format=FIELDS]"
  private static let formats = [
    "users": "User DefaultAccount Account", "associations": "Cluster Account User QOS", "accounts": "Account",
    "clusters": "Cluster", "qos": "Name",
  ]

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    let verb = arguments.operands.first ?? ""
    let word = arguments.operands.dropFirst().first ?? ""
    _ = try Scontrol.keyword(verb, among: ["list", "show"], or: "invalid keyword: \(verb)")
    let entity = try Scontrol.keyword(
      word,
      among: formats.keys.sorted(),
      or: "No valid entity in list command"
    )
    var lists: [String: [String]] = [:]
    for word in arguments.operands.dropFirst(2) where !["where", "withassoc"].hasField(word) {
      let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      let name = parts.count == 1 || ["name", "names"].hasField(parts[0]) ? entity : parts[0]
      let key = try Scontrol.keyword(
        name,
        among: ["accounts", "format", "users"],
        or: "Unknown condition: \(word)"
      )
      lists[key, default: []] += parts[parts.count - 1].split(separator: ",").map(String.init)
    }
    let last = arguments.has(.parsable2) ? "" : arguments.has(.parsable) ? "|" : nil
    let list = try AssociationList(
      fields: lists["format"] ?? [formats[entity, default: ""]],
      lastSeparator: last
    )
    let rows =
      ["clusters", "qos"].contains(entity)
      ? [[:]]
      : try await AssociationList.rows(
        users: lists["users"] ?? [],
        accounts: lists["accounts"] ?? [],
        on: cluster
      )
    list.write(rows, hasHeader: !arguments.has(.noHeader))
    return 0
  }
}

/// Lists the accounts of users, without their shares.
enum Sshare: SlurmCommand {
  enum Option: String, GetoptOption {
    case accounts = "accounts|A=", format = "format|o=", noHeader = "noheader|n", parsable = "parsable|p"
    case parsable2 = "parsable2|P", users = "users|u=", onlyUsers = "Users|U"
  }

  static let usage = "[OPTIONS]"

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    if let word = arguments.operands.first { throw SlurmError("Unrecognized option: \(word)") }
    let list = try AssociationList(
      fields: arguments.has(.format) ? arguments.list(.format) : ["Account%-20 User"],
      lastSeparator: arguments.has(.parsable2) ? "" : arguments.has(.parsable) ? "|" : nil
    )
    let users = arguments.has(.users) ? arguments.list(.users) : [try await cluster.client().connection.user]
    let rows = try await AssociationList.rows(users: users, accounts: arguments.list(.accounts), on: cluster)
    list.write(rows, hasHeader: !arguments.has(.noHeader))
    return 0
  }
}

/// A table of users with the roles that they may have.
private struct AssociationList {
  private static let defaults = [
    "Account": "", "Cluster": SlurmVariable.clusterName, "DefaultAccount": "",
    "Name": SlurmVariable.defaultQOS,
    "Partition": "",
    "QOS": SlurmVariable.defaultQOS, "User": "",
  ]
  private let table: SlurmTable<String>

  init(fields: [String], lastSeparator: String?) throws {
    table = try SlurmTable(fields: fields, separators: lastSeparator.map { ("|", $0) }) { name in
      guard let key = Self.defaults.keys.first(where: { [$0].hasField(name) }) else {
        throw SlurmError("Unknown field '\(name)'")
      }
      return .init(field: key, title: key, width: 10)
    }
  }

  /// A cluster that ignores accounts has no rows. Snakemake then accepts each account, as `sbatch` does.
  static func rows(users: [String], accounts: [String], on cluster: SlurmCluster) async throws -> [[String:
    String]]
  {
    let client = try await cluster.client()
    let roles = try await ClusterInventory.accounts(client).sorted()
    guard !roles.isEmpty else { return [] }
    var known: [Reeve_Api_V1_User] = []
    for name in users {
      known.append(try await client.call { try await $0.cluster.getUser(.with { $0.user = name }) })
    }
    if users.isEmpty {
      known = try await client.allPages { token, services in
        let page = try await services.cluster.listUsers(
          .with { $0.pageToken = token },
          options: services.options
        )
        return (page.users, page.nextPageToken)
      }
    }
    return known.flatMap { user -> [[String: String]] in
      let own = user.limits.roles.isEmpty ? ["*"] : user.limits.roles
      return (own.contains("*") ? roles : own).filter { accounts.isEmpty || accounts.contains($0) }.map {
        ["User": user.name, "Account": $0, "DefaultAccount": own[0] == "*" ? "batch" : own[0]]
      }
    }
  }

  func write(_ rows: [[String: String]], hasHeader: Bool) {
    if hasHeader { table.writeHeader() }
    var written: Set<[String?]> = []
    for row in rows where written.insert(table.columns.map { row[$0.field] }).inserted {
      table.writeLine { row[$0.field] ?? Self.defaults[$0.field, default: ""] }
    }
  }
}
