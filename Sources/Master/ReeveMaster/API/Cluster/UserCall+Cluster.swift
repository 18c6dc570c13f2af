import ReeveGateway
import ReeveModel
import ReeveRuntime

// Queries and commands of the public API that concern the whole cluster.
extension UserCall {
  /// Asks the core, and takes the expected case out of its answer.
  func fetch<Value>(_ query: Query, _ value: (Answer) -> Value?) async throws(Refusal) -> Value {
    let answer = await cluster.answer(query)
    if case .refused(let refusal) = answer { throw refusal }
    guard let value = value(answer) else {
      throw Refusal(.unavailable, "the master returned the wrong type of answer", hint: "report this bug")
    }
    return value
  }

  /// Adds the versions and problems of agents that were rejected before they could reach the core.
  func fetchNodes(_ query: Query = .nodes) async throws -> [NodeView] {
    var views: [NodeView] = try await fetch(query) { if case .nodes(let nodes) = $0 { nodes } else { nil } }
    for i in views.indices where views[i].status.state != .up {
      guard let rejection = runtime.incompatibleNodes[views[i].status.name] else { continue }
      views[i].status.trialReason = rejection.refusal.text
      views[i].status.version = rejection.peer.version?.description ?? ""
    }
    return views
  }

  func fetchRacks() async throws -> [RackView] {
    try await fetch(.racks) { if case .racks(let racks) = $0 { racks } else { nil } }
  }

  /// Performs a command that selects no tasks.
  /// - Parameters:
  ///   - command: The command. It is authorized, validated and audited.
  ///   - fields: The request's name for each field that the model's errors call differently.
  /// - Returns: The number that the command reports.
  /// - Throws: The reason why the command changed nothing.
  @discardableResult
  func perform(_ command: OperatorCommand, fields: [String: String] = [:]) async throws(Refusal) -> Int {
    do throws(Refusal) { return try await execute(command, []) } catch {
      throw error.renaming(fields)
    }
  }
}

extension Refusal {
  /// Renames the first part of the field's path, and each part after an index. Other parts can be keys of maps.
  func renaming(_ names: [String: String]) -> Refusal {
    var parts = field.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
    for i in parts.indices where i == 0 || parts[i - 1].hasSuffix("]") {
      let name = String(parts[i].prefix { $0 != "[" })
      parts[i] = (names[name] ?? name) + parts[i].dropFirst(name.count)
    }
    return at(parts.joined(separator: "."))
  }
}
