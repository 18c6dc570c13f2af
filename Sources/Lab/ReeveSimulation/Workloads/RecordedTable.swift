package import ReeveModel

/// A CSV file of Alibaba's GPU trace: a header and rows without quotes.
private struct RecordedTable {
  private let header: [Substring]
  private var rows: [(line: Int, cells: [Substring])] = []

  /// The largest amount in a cell. As MiB, it is within the limit of a node.
  private static let amountMax: Int64 = 1_000_000_000

  init(_ bytes: [UInt8]) throws(Refusal) {
    let lines = String(decoding: bytes, as: UTF8.self)
      .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
      .map { $0.split(separator: ",", omittingEmptySubsequences: false) }
    header = lines[0]
    for (i, cells) in lines.enumerated().dropFirst() where cells != [""] {
      guard cells.count == header.count else {
        throw Refusal(
          .syntax,
          "line \(i + 1) has \(cells.count) columns",
          hint: "use \(header.count), as in the header"
        )
      }
      rows.append((i + 1, cells))
    }
    guard !rows.isEmpty else {
      throw Refusal(.syntax, "the file has no rows", hint: "use a CSV file with a header and rows")
    }
  }

  func texts(_ name: String, or other: String? = nil) throws(Refusal) -> [String] {
    guard let column = header.firstIndex(where: { $0 == name || String($0) == other }) else {
      throw Refusal(.syntax, field: name, "the column \(name.quoted) is missing", hint: "add it to the file")
    }
    return rows.map { String($0.cells[column]) }
  }

  func amounts(_ name: String, atMost limit: Int64 = amountMax) throws(Refusal) -> [Int64] {
    var amounts: [Int64] = []
    for (row, text) in zip(rows, try texts(name)) {
      guard let amount = Int64(text), (0...limit).contains(amount) else {
        throw Refusal(
          .syntax,
          field: name,
          "line \(row.line): invalid number \(text.quoted)",
          hint: "use 0 to \(limit)"
        )
      }
      amounts.append(amount)
    }
    return amounts
  }

  /// The CPUs and the memory of each row. Zero becomes the smallest valid amount.
  func resources() throws(Refusal) -> [Resources] {
    zip(try amounts("cpu_milli"), try amounts("memory_mib")).map {
      Resources(cpuMillis: max(1, $0), memory: max(1, $1) << 20)
    }
  }
}

private let modelAttribute = "gpu-model"

extension [NodeBlueprint] {
  /// Reads nodes from the columns `cpu_milli`, `memory_mib`, `gpu`, and `gpu_model` or `model`.
  package init(inventory bytes: [UInt8]) throws(Refusal) {
    let table = try RecordedTable(bytes)
    let gpus = try table.amounts("gpu", atMost: Int64(Limits.unitIDs))
    let models = try table.texts("gpu_model", or: "model")
    self = try table.resources().enumerated().map { i, resources in
      NodeBlueprint(
        resources,
        units: .gpus(millis: gpus[i] * 1_000),
        attributes: models[i].isEmpty ? [] : [TaskTemplate.Variable(name: modelAttribute, value: models[i])]
      )
    }
  }
}

extension [TaskTemplate] {
  /// Reads endless tasks from the columns `cpu_milli`, `memory_mib`, `num_gpu`, `gpu_milli` and `gpu_spec`.
  package init(pods bytes: [UInt8]) throws(Refusal) {
    let table = try RecordedTable(bytes)
    let gpus = try table.amounts("num_gpu", atMost: Int64(Limits.unitIDs))
    let fractions = try table.amounts("gpu_milli", atMost: 1_000)
    let models = try table.texts("gpu_spec").map { $0.split(separator: "|").map { String($0) } }
    self = try table.resources().enumerated().map { i, resources in
      var pod = TaskTemplate.sleeping(nil, gpuMillis: gpus[i] == 1 ? fractions[i] : gpus[i] * 1_000)
      pod.resources = resources
      if !models[i].isEmpty { pod.constraints = [AttributeConstraint(modelAttribute, in: models[i])] }
      return pod
    }
  }
}
