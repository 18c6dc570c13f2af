package import ReeveModel

/// The keys of a pool in a file.
package enum PoolKey: String, CaseIterable {
  case name, provider, cpus, memory, disk, resources, attributes, max, idle, finishWithin, joinWithin
  case time, keepOutputs, price, package, packageSHA256, agentArguments, options
}

/// Reads pools from YAML or JSON. Unknown keys are errors.
package struct PoolFile {
  private let document: Document
  private let directory: String

  /// Reads a file with a list `pools`. Relative paths of providers start at the absolute path `directory`.
  /// - Returns: valid pools, in the order of the file.
  /// - Throws: a refusal whose message begins with the position, and whose field is a path such as
  ///   `pools[1].idle`.
  package static func read(_ bytes: [UInt8], in directory: String) throws(Refusal) -> [MachinePool] {
    try PoolFile(document: try Document.read(bytes), directory: directory).pools()
  }

  /// Converts the options of a provider from YAML or JSON to a JSON object.
  package static func options(_ text: String) throws(Refusal) -> String {
    try PoolFile(document: try YAMLParser.parse(Array(text.utf8)), directory: "/").options(0)
  }

  /// Makes the path of a script absolute.
  package static func provider(_ path: String, in directory: String) -> String {
    guard !path.hasPrefix("/"), !path.isEmpty, !MachinePool.builtInProviders.contains(path) else {
      return path
    }
    return "/" + "\(directory)/\(path)".split(separator: "/").filter { $0 != "." }.joined(separator: "/")
  }

  private func pools() throws(Refusal) -> [MachinePool] {
    guard let list = document.member("pools", of: 0), document.kind(list) == .array else {
      throw locate(Self.invalid("the file has no list \"pools\"", use: "pools: [{name: …}]"), at: 0, "pools")
    }
    for (key, _) in document.children(of: 0) where document.string(key) != "pools" {
      throw unknown(key, "", among: ["pools"])
    }
    var pools: [MachinePool] = []
    for (_, node) in document.children(of: list) { pools.append(try pool(node, "pools[\(pools.count)]")) }
    try PoolCommand.set(pools).validate()
    return pools
  }

  private func pool(_ node: Int, _ path: String) throws(Refusal) -> MachinePool {
    guard document.kind(node) == .object else {
      throw locate(
        invalidValue(node, use: "an object, such as {name: mine, provider: ./machines.sh}"),
        at: node,
        path
      )
    }
    var pool = MachinePool(name: "", provider: "", resources: .zero)
    for (word, value) in document.children(of: node) {
      guard let key = PoolKey(rawValue: document.string(word)) else {
        throw unknown(word, path + ".", among: PoolKey.allCases.map(\.rawValue))
      }
      do throws(Refusal) { try read(key, value, into: &pool) } catch {
        throw locate(error, at: value, "\(path).\(key.rawValue)")
      }
    }
    for key in [PoolKey.name, .provider, .cpus, .memory] where document.member(key.rawValue, of: node) == nil
    {
      let missingKey = Self.invalid("the pool has no \(key.rawValue)", use: "name, provider, cpus and memory")
      throw locate(missingKey, at: node, "\(path).\(key.rawValue)")
    }
    do throws(Refusal) { try pool.validate() } catch {
      throw locate(error, at: document.member(error.field, of: node) ?? node, "\(path).\(error.field)")
    }
    return pool
  }

  private func read(_ key: PoolKey, _ node: Int, into pool: inout MachinePool) throws(Refusal) {
    switch key {
    case .name: pool.name = try text(node)
    case .provider: pool.provider = Self.provider(try text(node), in: directory)
    case .cpus: pool.resources.cpuMillis = try Quantity.cpuMillis(try text(node), field: "")
    case .memory: pool.resources.memory = try bytes(node)
    case .disk: pool.resources.disk = try bytes(node)
    case .resources:
      pool.units = try members(node, use: "{gpu: 2}").map { member throws(Refusal) in
        CustomResourceAmount(member.name, try number(member.value, use: "a whole number, such as 2"))
      }.inOrder
    case .attributes: pool.attributes = try attributes(node)
    case .max: pool.machinesMax = try number(node, use: "a whole number, such as 10")
    case .idle: pool.idle = try duration(node)
    case .finishWithin: pool.finishWithin = try duration(node)
    case .joinWithin: pool.joinWithin = try duration(node)
    case .time: pool.lifetime = try duration(node)
    case .keepOutputs: pool.keepOutputs = try duration(node)
    case .price: pool.hourlyPrice = try number(node, use: "a number, such as 0.68") as Double
    case .package: pool.packageURL = try text(node)
    case .packageSHA256: pool.packageSHA256 = try text(node)
    case .agentArguments:
      guard document.kind(node) == .array else {
        throw invalidValue(node, use: "a list, such as [--run-as, nobody]")
      }
      pool.agentArguments = try document.children(of: node).map { item throws(Refusal) in try text(item.value)
      }
    case .options: pool.options = try options(node)
    }
  }

  private func text(_ node: Int) throws(Refusal) -> String {
    guard [.string, .number, .bool].contains(document.kind(node)) else {
      throw invalidValue(node, use: "a single text or number")
    }
    return document.string(node)
  }

  private func number<Number: LosslessStringConvertible>(_ node: Int, use: String) throws(Refusal) -> Number {
    guard document.kind(node) == .number, let number = Number(document.string(node)) else {
      throw invalidValue(node, use: use)
    }
    return number
  }

  private func bytes(_ node: Int) throws(Refusal) -> Int64 {
    guard document.kind(node) == .number else { return try Quantity.bytes(try text(node), field: "") }
    return try Quantity.bytes(number: document.string(node), field: "")
  }

  private func duration(_ node: Int) throws(Refusal) -> TimeSpan {
    guard document.kind(node) == .number else { return try Quantity.duration(try text(node), field: "") }
    return try Quantity.duration(number: document.string(node), field: "")
  }

  private func members(_ node: Int, use example: String) throws(Refusal) -> [(name: String, value: Int)] {
    guard document.kind(node) == .object else {
      throw invalidValue(node, use: "an object, such as \(example)")
    }
    return document.children(of: node).map { (document.string($0.key), $0.value) }
  }

  /// An attribute has one value, or a list of them.
  private func attributes(_ node: Int) throws(Refusal) -> [TaskTemplate.Variable] {
    var attributes: [TaskTemplate.Variable] = []
    for (name, value) in try members(node, use: "{zone: a}") {
      for element in document.kind(value) == .array ? document.children(of: value).map(\.value) : [value] {
        attributes.append(TaskTemplate.Variable(name: name, value: try text(element)))
      }
    }
    return attributes.normalisedAttributes
  }

  private func options(_ node: Int) throws(Refusal) -> String {
    guard document.kind(node) == .object else {
      throw invalidValue(node, use: "an object, such as {zone: a}")
    }
    return json(node)
  }

  /// YAML has more spellings than JSON, such as `~`, `True` and `+.5`.
  private func json(_ node: Int) -> String {
    switch document.kind(node) {
    case .null: return "null"
    case .bool: return document.string(node).lowercased()
    case .string: return document.string(node).asJSON
    case .number:
      let text = document.string(node)
      return (try? JSONParser.parse(Array(text.utf8))) != nil ? text : "\(Double(text) ?? 0)"
    case .array: return "[" + document.children(of: node).map { json($0.value) }.joined(separator: ",") + "]"
    case .object:
      let members = document.children(of: node).map { "\(document.string($0.key).asJSON):\(json($0.value))" }
      return "{" + members.joined(separator: ",") + "}"
    }
  }

  private func unknown(_ node: Int, _ path: String, among validKeys: [String]) -> Refusal {
    let word = document.string(node)
    return document.refusal(
      .unknownKey,
      at: node,
      field: path + word,
      "unknown key \(word.quoted)",
      hint: suggestion(for: word, among: validKeys) ?? "use one of: \(validKeys.joined(separator: ", "))"
    )
  }

  private func invalidValue(_ node: Int, use validForm: String) -> Refusal {
    Self.invalid("invalid value \(document.written(node).quoted)", use: validForm)
  }

  private static func invalid(_ message: String, use validForm: String) -> Refusal {
    Refusal(.invalid, message, hint: "use \(validForm)")
  }

  private func locate(_ refusal: Refusal, at node: Int, _ path: String) -> Refusal {
    document.refusal(refusal.code, at: node, field: path, refusal.message, hint: refusal.hint)
  }
}
