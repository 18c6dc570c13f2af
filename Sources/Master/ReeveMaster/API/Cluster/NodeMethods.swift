import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// The handlers of the public `NodeService`.
enum NodeMethods {
  private typealias Method = Reeve_Api_V1_NodeService.Method

  static let all: [PublicMethod] = [
    .unary(Method.GetNode.descriptor, .view) { try await getNode($0, $1) },
    .unary(Method.ListNodes.descriptor, .view) { try await listNodes($0, $1) },
    .unary(Method.ListImages.descriptor, .view) { try await listImages($0, $1) },
    .unary(Method.ListDataSets.descriptor, .view) { try await $1.listDataSets($0) },
    .unary(Method.LocateData.descriptor, .view) { try await $1.locateData($0) },
    .unary(Method.AcceptData.descriptor, .manageCluster) { try await $1.acceptData($0) },
    .unary(Method.DrainNodes.descriptor, .manageCluster) { try await drainNodes($0, $1) },
    .unary(Method.ResumeNodes.descriptor, .manageCluster) { try await resumeNodes($0, $1) },
    .unary(Method.MoveNodes.descriptor, .manageCluster) { try await moveNodes($0, $1) },
    .unary(Method.RemoveNode.descriptor, .manageAccess) { try await removeNode($0, $1) },
    .unary(Method.ForgetNode.descriptor, .manageCluster) { try await forgetNode($0, $1) },
    .unary(Method.ListRacks.descriptor, .view) { try await listRacks($0, $1) },
    .unary(Method.MoveRack.descriptor, .manageCluster) { try await moveRack($0, $1) },
  ]

  private static func getNode(_ request: Reeve_Api_V1_GetNodeRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_Node
  {
    Reeve_Api_V1_Node(try node(request.node, among: try await call.fetchNodes()))
  }

  /// With a typed `throws`, the optimizer of Swift 6.3.1 crashes in `getNode`.
  private static func node(_ name: String, among nodes: [NodeView]) throws -> NodeView {
    try TaskName.validate(name, of: "node", field: "node")
    guard let node = nodes.first(where: { $0.status.name == name }) else {
      throw Refusal(
        .notFound,
        field: "node",
        "node \(name.quoted) not found",
        hint: "list the nodes with ListNodes"
      )
    }
    return node
  }

  private static func listImages(_ request: Reeve_Api_V1_ListImagesRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ListImagesResponse
  {
    let pager = try NamePager(
      "images \(request.node)",
      size: request.pageSize,
      token: request.pageToken,
      for: call
    )
    let allNodes = try await call.fetchNodes(.images)
    let chosenNodes = request.node.isEmpty ? allNodes : [try node(request.node, among: allNodes)]
    let images = chosenNodes.flatMap { node in
      (node.status.images ?? []).map { Reeve_Api_V1_Image($0, on: node.status.name) }
    }
    let page = pager.page(of: images) { "\($0.node) \($0.name) \($0.driver) \($0.digest)" }
    return .with {
      $0.images = page.items
      $0.nextPageToken = page.next
    }
  }

  private static func listNodes(_ request: Reeve_Api_V1_ListNodesRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ListNodesResponse
  {
    guard ["", "name", "name desc"].contains(request.orderBy) else {
      throw Refusal(
        .invalid,
        field: "order_by",
        "invalid order \(request.orderBy.quoted)",
        hint: #"use "name" or "name desc""#
      )
    }
    if let i = request.states.firstIndex(of: .unspecified) {
      throw Refusal.invalidEnum(request.states[i], field: "states[\(i)]")
    }
    if !request.rack.isEmpty { try TaskName.validate(request.rack, of: "rack", field: "rack") }
    let isDescending = request.orderBy == "name desc"
    let states = Set(request.states)
    let list =
      "nodes \(isDescending) \(states.map(\.rawValue).sorted()) \(request.rack) \(request.outdatedOnly)"
    let pager = try NamePager(list, size: request.pageSize, token: request.pageToken, for: call)
    let matching = try await call.fetchNodes(request.loads ? .nodeLoads : .nodes).filter {
      (request.rack.isEmpty || $0.rack == request.rack)
        && (!request.outdatedOnly || ReleaseVersion.current.isNewer(than: $0.status.version))
        && (states.isEmpty || states.contains(Reeve_Api_V1_NodeState($0)))
    }
    let page = pager.page(of: matching, isDescending: isDescending, name: \.status.name)
    let messages = page.items.map { request.loads ? Reeve_Api_V1_Node(loadsOf: $0) : Reeve_Api_V1_Node($0) }
    return .with {
      $0.nodes = messages
      $0.nextPageToken = page.next
    }
  }

  private static func drainNodes(_ request: Reeve_Api_V1_DrainNodesRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_DrainNodesResponse
  {
    let deadline = request.hasDeadline ? try TimeSpan(request.deadline, field: "deadline") : nil
    let names = try await select(request.nodes, racks: request.racks, all: request.all, call)
    var command = OperatorCommand.drain(names, within: deadline, reason: request.reason)
    if request.hasStartTime || request.hasDuration {
      guard !request.hasDeadline else { throw Refusal.mutuallyExclusive("deadline", and: "start_time") }
      guard request.hasStartTime, request.hasDuration else {
        throw Refusal.missing(
          request.hasDuration ? "start_time" : "duration",
          hint: "give a window a start and a length"
        )
      }
      let start = try WallTime(request.startTime, field: "start_time")
      let duration = try TimeSpan(request.duration, field: "duration")
      command = .windows(names, .plan(start: start, duration: duration, reason: request.reason))
    }
    let running = try await call.perform(command, fields: ["within": "deadline"])
    return .with {
      $0.runningTaskCount = Int64(running)
      $0.nodes = names
    }
  }

  /// The names of the nodes that a request selects.
  private static func select(_ names: [String], racks: [String], all: Bool, _ call: UserCall) async throws
    -> [String]
  {
    guard all || !racks.isEmpty else { return names }
    guard names.isEmpty else { throw Refusal.mutuallyExclusive(all ? "all" : "racks", and: "nodes") }
    guard !all || racks.isEmpty else { throw Refusal.mutuallyExclusive("all", and: "racks") }
    let byRack = Dictionary(grouping: try await call.fetchNodes()) { $0.rack }
    if let i = racks.firstIndex(where: { byRack[$0] == nil }) {
      let message = "no node found in rack \(racks[i].quoted)"
      throw Refusal(.notFound, field: "racks[\(i)]", message, hint: "list all racks with `reeve racks`")
    }
    return byRack.filter { all || racks.contains($0.key) }.values.joined().map { $0.status.name }.sorted()
  }

  private static func resumeNodes(_ request: Reeve_Api_V1_ResumeNodesRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ResumeNodesResponse
  {
    guard request.cancelWindows || !request.hasWindowTime else {
      throw Refusal.missing("cancel_windows", hint: "set it, or leave out window_time")
    }
    let time = request.hasWindowTime ? try WallTime(request.windowTime, field: "window_time") : nil
    let names = try await select(request.nodes, racks: request.racks, all: request.all, call)
    let count = try await call.perform(
      request.cancelWindows ? .windows(names, .cancel(at: time)) : .resume(names)
    )
    return .with {
      $0.resumedCount = Int32(clamping: count)
      $0.nodes = names
    }
  }

  private static func moveNodes(_ request: Reeve_Api_V1_MoveNodesRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_MoveNodesResponse
  {
    guard request.rack.isEmpty == request.asLabelled else {
      throw request.asLabelled
        ? Refusal.mutuallyExclusive("as_labelled", and: "rack")
        : Refusal.missing("rack", hint: "name a rack, or set as_labelled")
    }
    let movedCount = try await call.perform(
      .moveNodes(request.nodes, to: request.asLabelled ? nil : request.rack)
    )
    return .with { $0.movedCount = Int32(clamping: movedCount) }
  }

  private static func removeNode(_ request: Reeve_Api_V1_RemoveNodeRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_RemoveNodeResponse
  {
    try await call.rememberResponse {
      try await NodeRemoval(name: request.node, call: call).run(discardsFiles: request.discardFiles)
    }
  }

  private static func forgetNode(_ request: Reeve_Api_V1_ForgetNodeRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ForgetNodeResponse
  {
    let waiting = try await call.forget(node: request.node)
    return .with { $0.waitingTaskCount = Int64(waiting) }
  }

  private static func listRacks(_ request: Reeve_Api_V1_ListRacksRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ListRacksResponse
  {
    let pager = try NamePager("racks", size: request.pageSize, token: request.pageToken, for: call)
    let racks = try await call.fetchRacks()
    let page = pager.page(of: racks, name: \.name)
    return .with {
      $0.racks = page.items.map { Reeve_Api_V1_Rack($0) }
      $0.nextPageToken = page.next
    }
  }

  private static func moveRack(_ request: Reeve_Api_V1_MoveRackRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_MoveRackResponse
  {
    guard !request.address.isEmpty else {
      throw Refusal.missing("address", hint: "use the address of a rack scheduler")
    }
    let movedCount = try await call.perform(.moveRack(request.rack, to: request.address))
    return .with { $0.moved = movedCount > 0 }
  }
}
