import ReeveAPI
import ReeveConsole
import ReeveJobFile

/// Lists partitions and their nodes.
enum Sinfo: SlurmCommand {
  enum Option: String, GetoptOption {
    case dead = "dead|d", exact = "exact|e", format = "format|o=", longFormat = "Format|O=", long = "long|l"
    case byNode = "Node|N", nodes = "nodes|n=", noHeader = "noheader|h", partition = "partition|p="
    case reasons = "list-reasons|R", responding = "responding|r", sort = "sort|S=", states = "states|t="
    case summarize = "summarize|s"
    // Reeve has one cluster, hides no partitions, and shows all sizes in MiB.
    case all = "all|a|hide|local|federation|noconvert", clusters = "clusters|M="
  }

  static let optionsByVariable: KeyValuePairs<String, Option> = ["SINFO_PARTITION": .partition]
  static let usage = "[OPTIONS]"
  private static let stateNames = """
    alloc allocated comp completing down drain drained draining drng fail future idle maint mix mixed planned \
    reserved resv unk unknown
    """

  static func run(_ arguments: GetoptArguments<Option>, on cluster: SlurmCluster) async throws -> Int32 {
    if let word = arguments.operands.first { throw SlurmError("Unrecognized option: \(word)") }
    try SlurmCluster.check(names: arguments.list(.clusters))
    let partitions = try await PartitionNodes.all(in: cluster.client()).filter {
      !arguments.has(.partition) || arguments.list(.partition).contains($0.partition)
    }
    let table = try table(for: arguments, partitions)
    let isWanted = try filter(for: arguments)
    let isByNode = arguments.has(.byNode)
    let isExact = arguments.has(.exact)
    let showsPartitions = table.columns.contains { $0.title == "PARTITION" }
    var lines = [PartitionNodes]()
    var indices = [[String]: Int]()
    var seen = Set<String>()
    for group in partitions {
      if group.nodes.isEmpty, showsPartitions, !isByNode { lines.append(group) }
      for node in group.nodes where isWanted(node) && (showsPartitions || seen.insert(node.name).inserted) {
        var key = [showsPartitions ? group.partition : "", isByNode ? node.name : ""]
        for column in table.columns {
          if case .text(let text) = column.field.value { key.append(text(node)) }
          if case .amount(let amount) = column.field.value, isExact { key.append(String(amount(node))) }
        }
        let index = indices[key] ?? lines.count
        if index == lines.count { lines.append(PartitionNodes(partition: group.partition, nodes: [])) }
        indices[key] = index
        lines[index].nodes.append(node)
      }
    }
    lines = try lines.sorted(byLetters: arguments[.sort] ?? "") { try NodeField(named: $0).text }
    if !arguments.has(.noHeader) {
      if arguments.has(.long) { StandardOutput.line(try SlurmStyle(.squeue).dateLine) }
      table.writeHeader()
    }
    for line in lines { table.writeLine { $0.field.text(of: line) } }
    return 0
  }

  private static func filter(for arguments: GetoptArguments<Option>) throws -> (Reeve_Api_V1_Node) -> Bool {
    let names = try arguments[.nodes].map { Set(try HostList.expand($0)) }
    var states = Set(arguments.list(.states).map { $0.lowercased()[...] })
    if let unknown = states.subtracting(stateNames.split(separator: " ") + ["all"]).min() {
      throw SlurmError("Bad state string: \"\(unknown)\"\nvalid states: \(stateNames)")
    }
    if states.isEmpty { states = arguments.has(.reasons) ? ["down", "drain"] : ["all"] }
    return { node in
      let (short, long, flags) = node.slurmState
      return names?.contains(where: { $0 == node.name || node.isOn(host: $0) }) != false
        && !arguments.has(short.hasSuffix("*") ? .responding : .dead)
        && !states.isDisjoint(with: "all+\(short)+\(long)+\(flags)".split { $0 == "+" || $0 == "*" })
    }
  }

  private static func table(for arguments: GetoptArguments<Option>, _ partitions: [PartitionNodes]) throws
    -> SlurmTable<NodeField>
  {
    func column(_ name: String) throws -> SlurmTable<NodeField>.Column {
      let field = try NodeField(named: name)
      return .init(field: field, title: field.names[0])
    }
    if let format = arguments[.longFormat] { return try SlurmTable(names: format, column: column) }
    let partition = partitions.reduce(9) { max($0, $1.partition.count) }
    let node = partitions.flatMap(\.nodes).reduce(9) { max($0, $1.name.count + 1) }
    let usual =
      switch (arguments.has(.byNode), arguments.has(.long)) {
      case _ where arguments.has(.reasons): "%20E %9u %19H %N"
      case _ where arguments.has(.summarize): "%\(partition)P %.5a %.10l %.16F %N"
      case (true, true): "%\(node)N %.6D %.\(partition)P %.11T %4c %.8z %.6m %.8d %.6w %.8f %20E"
      case (true, false): "%\(node)N %.6D %.\(partition)P %6t"
      case (false, true): "%\(partition)P %.5a %.10l %.10s %.4r %.8h %.10g %.6D %.11T %N"
      case (false, false):
        try ProcessEnvironment.value(of: "SINFO_FORMAT") ?? "%\(partition)P %.5a %.10l %.6D %.6t %N"
      }
    return try SlurmTable(letters: arguments[.format] ?? usual, column: column)
  }
}
