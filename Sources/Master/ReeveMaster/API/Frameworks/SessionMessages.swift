import Foundation
package import ReeveAPI
package import ReeveModel
import ReeveRuntime
import SwiftProtobuf

// Converts the messages of framework_service.proto. Errors name fields within the part of the request that is set.

extension FrameworkInfo {
  package init(_ message: Reeve_Api_V1_Subscribe) throws(Refusal) {
    self.init(
      id: JobID(message.frameworkID),
      name: message.displayName,
      role: message.role,
      failover: try TimeSpan(timeout: message.failoverTimeout, field: "failover_timeout"),
      answerTime: try TimeSpan(timeout: message.answerTime, field: "answer_time")
    )
    try validate()
  }
}

extension Reeve_Api_V1_OpenSessionRequest {
  /// The requests in a valid batch, or else this request itself.
  package var unbatched: [Self] {
    if case .batch(let batch)? = request, serial == 0 { batch.requests } else { [self] }
  }
}

extension FrameworkRequest {
  /// Converts and validates an element of `unbatched` after the subscription. It must not be a heartbeat.
  package init(_ request: Reeve_Api_V1_OpenSessionRequest, of framework: JobID) throws(Refusal) {
    switch request.request {
    case .accept(let accept):
      var spec = try JobSpec(accept, of: framework)
      let defaults = spec.splitTemplates(by: accept.tasks.map { SliceDefaults(unsetIn: $0) })
      self = .accept(accept.offerIds.map { OfferID($0) }, spec, hasRoom: true, defaults: defaults)
    case .setDemand(let message): self = .demand(try Self.checked(message.demands))
    case .decline(let message):
      guard !message.offerIds.isEmpty else { throw .missing("offer_ids", hint: "name at least one offer") }
      try checkCount(message.offerIds.count, atMost: Self.declinedOffersMax, of: "offer_ids")
      let duration = try TimeSpan(timeout: message.duration, field: "duration")
      self = .decline(message.offerIds.map { OfferID($0) }, duration: duration)
    case .acknowledge(let message): self = .acknowledge(message.updateIds)
    case .kill(let message):
      guard !message.taskIds.isEmpty else { throw .missing("task_ids", hint: "name the tasks to stop") }
      self = .kill(try Self.checked(taskIDs: message.taskIds))
    case .reconcile(let message): self = .reconcile(try Self.checked(taskIDs: message.taskIds))
    case .sendMessage(let message):
      let line = [UInt8](message.line)
      try TaskName.validate(message.taskID, of: "task", field: "task_id")
      try TaskMessage.validate(line)
      self = .message(message.taskID, line)
    case .locate(let message):
      guard request.serial != 0 else {
        throw Refusal(.invalid, "the request has no serial", hint: "set one to get the reply")
      }
      guard !message.inputs.isEmpty else { throw .missing("inputs", hint: "name the files to locate") }
      try validate(inputs: message.inputs, countMax: Self.locatedFilesMax)
      self = .locate(message.inputs)
    case .setProgress(let message): self = .progress(try FrameworkProgress(message))
    case .tearDown(let message):
      let outcome = message.state.word.flatMap { FrameworkEnd.Outcome(rawValue: $0) }
      guard outcome != nil || message.state == .unspecified else {
        throw Refusal(
          .invalid,
          field: "state",
          "\(message.state) isn't a final state",
          hint: "use completed, failed or cancelled"
        )
      }
      self = .tearDown(outcome)
    case .subscribe:
      throw Refusal(.invalid, "the framework has subscribed already", hint: "subscribe once per session")
    case .batch where request.serial != 0:
      throw Refusal(
        .invalid,
        "the batch has the serial \(request.serial)",
        hint: "set serials only in its requests"
      )
    case .batch:
      throw Refusal(.invalid, "the batch contains another batch", hint: "put all requests into one")
    case .heartbeat, nil: throw .missing("request", hint: "set one of its fields, such as set_demand")
    }
  }

  /// The demands of one framework. Each round of the allocator visits all of them.
  private static let demandsMax = 256
  /// The offers of one decline. No framework has more open ones.
  private static let declinedOffersMax = 16_384
  /// The files of one request. Each is a query to all racks.
  private static let locatedFilesMax = 1_000

  private static func checked(_ demands: [Reeve_Api_V1_Demand]) throws(Refusal) -> [ShapeDemand] {
    try checkCount(demands.count, atMost: demandsMax, of: "demands")
    var keys = Set<UInt32>(minimumCapacity: demands.count)
    return try demands.indices.map { i throws(Refusal) in
      guard keys.insert(demands[i].key).inserted else {
        let hint = "give each demand its own key"
        throw Refusal(.duplicate, field: "demands[\(i)].key", "duplicate key \(demands[i].key)", hint: hint)
      }
      do throws(Refusal) { return try ShapeDemand(demands[i]) } catch { throw error.below("demands[\(i)]") }
    }
  }

  private static func checked(taskIDs: [String]) throws(Refusal) -> [String] {
    for (i, id) in taskIDs.enumerated() { try TaskName.validate(id, of: "task", field: "task_ids[\(i)]") }
    return taskIDs
  }
}

private func checkCount(_ count: Int, atMost limit: Int, of field: String) throws(Refusal) {
  if count > limit {
    throw Refusal(.tooLarge, field: field, "too many \(field) (\(count))", hint: "send at most \(limit)")
  }
}

private func validate(inputs: [String], countMax: Int) throws(Refusal) {
  try checkCount(inputs.count, atMost: countMax, of: "inputs")
  for (i, input) in inputs.enumerated() {
    // Only the core knows the framework's job. Any valid ID does for this check.
    _ = try DataName(parsing: input, of: FrameworkInfo.batchID, field: "inputs[\(i)]")
    if input.contains("%{") {
      throw Refusal(
        .invalid,
        field: "inputs[\(i)]",
        "\(input.quoted) has a placeholder",
        hint: "name the file itself"
      )
    }
  }
}

extension ShapeDemand {
  /// The preferred racks and the inputs of one demand. The allocator reads them for each offer.
  private static let preferencesMax = 64

  private mutating func setPreferences(_ rules: [AttributeConstraint]) throws(Refusal) {
    try Refusal.check(
      count: rules.reduce(0) { $0 + $1.values.count },
      of: "values",
      atMost: Self.preferencesMax,
      field: "prefer"
    )
    try rules.validatePreferences(field: "prefer")
    guard rules.isEmpty || inputs.isEmpty else { throw .mutuallyExclusive("prefer", and: "inputs") }
    if let rule = rules.first(where: { $0.text.contains("%{") }) {
      throw Refusal(
        .invalid,
        field: "prefer",
        "\(rule.text.quoted) has a placeholder",
        hint: "name the value itself"
      )
    }
    preferences = rules.normalised
  }

  fileprivate init(_ demand: Reeve_Api_V1_Demand) throws(Refusal) {
    try checkCount(demand.preferredRacks.count, atMost: Self.preferencesMax, of: "preferred_racks")
    try validate(inputs: demand.inputs, countMax: Self.preferencesMax)
    self.init(
      key: demand.key,
      resources: try Resources(demand.resources, in: Limits.nodeAmounts, field: "resources"),
      constraints: demand.constraints.map { AttributeConstraint($0) },
      count: Int(try Refusal.check(demand.count, in: 0 ... .max, field: "count")),
      racks: demand.preferredRacks,
      inputs: demand.inputs,
      wait: try TimeSpan(timeout: demand.preferenceTimeout, field: "preference_timeout"),
      isPinned: demand.pinned || !demand.prefer.isEmpty
    )
    bindsTasks = demand.pinned
    guard resources.cpuMillis > 0 else {
      throw Refusal(
        .invalid,
        field: "resources",
        "the slice has no CPUs",
        hint: "request at least 0.001 CPUs"
      )
    }
    try resources.validate(at: "")
    try constraints.validate(field: "constraints")
    try setPreferences(demand.prefer.map { AttributeConstraint($0) })
    mayWaitForNodes = demand.allowPending
    nodes = max(1, try Refusal.check(Int(demand.nodes), in: 0...Limits.gangNodes, field: "nodes"))
    sameRack = demand.sameRack
    if nodes > 1, !racks.isEmpty || !inputs.isEmpty {
      throw .mutuallyExclusive(racks.isEmpty ? "inputs" : "preferred_racks", and: "nodes")
    }
    guard
      demand.gpus != 0 || !demand.customResources.isEmpty || !demand.image.isEmpty || !demand.driver.isEmpty
    else { return }
    // These fields have the same rules as in a task.
    var task = Reeve_Api_V1_TaskSpec()
    var template = TaskTemplate()
    task.customResources = demand.customResources
    task.image = demand.image
    task.driver = demand.driver
    if demand.gpus != 0 { task.gpus = demand.gpus }
    try template.apply(task)
    try template.placement.units.validate(field: "custom_resources", isRequest: true)
    if !demand.image.isEmpty { try ContainerSpec.validate(image: demand.image, field: "image") }
    if !demand.driver.isEmpty { try ContainerSpec.validate(driver: demand.driver, field: "driver") }
    units = template.placement.units
    constraints = (constraints + template.nodeConstraints).normalised
    try constraints.validate(field: "constraints")
  }
}

extension SliceDefaults {
  fileprivate init(unsetIn task: Reeve_Api_V1_TaskSpec) {
    self = []
    if !task.hasCpus { insert(.cpus) }
    if !task.hasMemoryBytes { insert(.memory) }
    if !task.hasDiskBytes { insert(.disk) }
    if !task.hasGpus, task.customResources[CustomResourceAmount.gpuName] == nil { insert(.gpus) }
    if task.customResources.keys.allSatisfy({ $0 == CustomResourceAmount.gpuName }) { insert(.otherUnits) }
  }
}

extension FrameworkProgress {
  fileprivate init(_ message: Reeve_Api_V1_JobProgress) throws(Refusal) {
    guard (1...16).contains(message.unit.utf8.count),
      message.unit.allSatisfy({ $0.isASCII && $0.isLowercase })
    else {
      throw Refusal(
        .invalid,
        field: "unit",
        "invalid unit \(message.unit.quoted)",
        hint: "use 1 to 16 letters from a to z, such as \"calls\""
      )
    }
    self.init(unit: message.unit, total: try Refusal.check(message.total, in: 0 ... .max, field: "total"))
    completed = try Refusal.check(message.completed, in: 0...total, field: "completed")
    failed = try Refusal.check(message.failed, in: 0...total - completed, field: "failed")
    running = try Refusal.check(message.running, in: 0...total - completed - failed, field: "running")
  }
}

extension JobSpec {
  fileprivate init(_ accept: Reeve_Api_V1_AcceptOffers, of framework: JobID) throws(Refusal) {
    guard !accept.tasks.isEmpty else { throw .missing("tasks", hint: "decline offers that you don't need") }
    // The core doesn't see times up to 1970, because the conversion drops them.
    guard !accept.tasks.contains(where: \.hasBeginTime) else {
      let hint = "the tasks of an accept start at once, so send only tasks that are ready"
      throw Refusal(.invalid, field: "tasks", "a task has a begin time", hint: hint)
    }
    let addition = accept.requestID.isEmpty ? UUID().uuidString : accept.requestID
    try JobID(addition).validate(field: "request_id")
    self = try JobSpecBuilder(.with { $0.tasks = accept.tasks }, addition: addition).finish()
    id = framework
    try validate()
  }
}

extension TimeSpan {
  fileprivate init(timeout: Google_Protobuf_Duration, field: String) throws(Refusal) {
    try self.init(timeout, field: field)
    if self < .zero || self > Limits.timeLimit {
      throw Refusal(
        .invalid,
        field: field,
        "\(timeout.seconds) seconds is out of range",
        hint: "use 0 seconds to 3650 days"
      )
    }
  }
}

extension Reeve_Api_V1_Offer {
  init(_ offer: FrameworkOffer) {
    self.init()
    offerID = offer.id.rawValue
    demandKey = offer.key
    rack = offer.rack
    node = offer.node ?? ""
    resources = Reeve_Api_V1_Resources(offer.resources)
    count = Int32(clamping: offer.count)
    ttl = Google_Protobuf_Duration(offer.expires)
    nodes = offer.nodes
    if !offer.units.isEmpty { (gpus, customResources) = offer.units.gpusAndOthers }
    guard offer.node != nil else { return }
    attributes = offer.attributes.joinedByName.byName
    host = (try? NodeAddress(parsing: offer.address))?.direct.host ?? ""
  }
}

extension [CustomResourceAmount] {
  var idsByName: [String: String] { reduce(into: [:]) { $0[$1.name] = $1.ids.joined(separator: ",") } }

  /// The two fields that messages about slices have for their custom resources.
  var gpusAndOthers: (Double, [String: Int64]) {
    var counts = reduce(into: [String: Int64]()) { $0[$1.name] = $1.count }
    counts[CustomResourceAmount.gpuName] = nil
    return (Double(self[CustomResourceAmount.gpuName]?.millis ?? 0) / 1_000, counts)
  }
}

extension Reeve_Api_V1_InverseOffer {
  init(_ offer: FrameworkInverseOffer) {
    self.init()
    node = offer.node
    taskIds = offer.tasks
    rescinded = offer.isRescinded
    if let span = offer.timeLeft { timeLeft = Google_Protobuf_Duration(span) }
    switch offer.cause {
    case .drain: reason = .drain
    case .maintenance: reason = .maintenance
    case .interruption: reason = .interruption
    case .reclaim: reason = .reclaim
    }
  }
}

extension Reeve_Api_V1_SessionReply {
  init(_ reply: FrameworkReply) {
    self.init()
    count = Int64(reply.count)
    usedSlices = reply.usedSlices.map { Int32(clamping: $0) }
    locations = reply.locations.map { file in
      .with {
        $0.input = file.input
        $0.sizeBytes = file.bytes
        $0.nodes = file.nodes
        $0.racks = file.racks
      }
    }
  }
}

extension Reeve_Api_V1_RescindReason {
  init(_ reason: RescindReason) {
    switch reason {
    case .expired: self = .expired
    case .wantedByOthers: self = .wantedByOthers
    case .rackLost: self = .rackLost
    case .nodeLost: self = .nodeLost
    case .nodeDrained: self = .nodeDrained
    case .nodeUnavailable: self = .nodeUnavailable
    case .beyondLimit: self = .beyondLimit
    case .notDemanded: self = .notDemanded
    }
  }
}

extension Reeve_Api_V1_TaskUpdate {
  init(_ update: TaskUpdate) {
    self.init()
    updateID = update.id
    taskID = update.task
    node = update.node
    state = update.state.map { Reeve_Api_V1_TaskState($0) } ?? .unspecified
    reason = Reeve_Api_V1_FailureReason(update.reason)
    resourceIds = update.units.idsByName
    if !update.message.isEmpty { message = String(update.message.unicodeScalars.prefix(1_024)) }
    if update.attempt != .none { attemptID = update.attempt.description }
    guard update.state?.isTerminal == true else { return }
    if update.status < 0 {
      signal = Int32(clamping: update.status.magnitude)
    } else if update.status > 0 || update.state == .succeeded {
      // Tasks that never ran or were lost have the status 0, too.
      exitCode = update.status
    }
  }
}
