import Foundation
package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

// Converts the messages of framework_service.proto. Errors name fields within the part of the request that is set.

extension FrameworkInfo {
  package init(_ message: Reeve_Api_V1_Subscribe) throws(Refusal) {
    self.init(
      id: JobID(message.frameworkID),
      name: message.displayName,
      role: message.role.isEmpty ? Role.defaultName : message.role,
      failover: try TimeSpan(timeout: message.failoverTimeout, field: "failover_timeout")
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
      self = .accept(accept.offerIds.map { OfferID($0) }, try JobSpec(accept, of: framework), hasRoom: true)
    case .setDemand(let message): self = .demand(try Self.checked(message.demands))
    case .decline(let message): self = .decline(message.offerIds.map { OfferID($0) })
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
    case .tearDown: self = .tearDown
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

  private static func checked(_ demands: [Reeve_Api_V1_Demand]) throws(Refusal) -> [ShapeDemand] {
    guard demands.count <= demandsMax else {
      throw Refusal(
        .tooLarge,
        field: "demands",
        "too many demands (\(demands.count))",
        hint: "send at most \(demandsMax)"
      )
    }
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

extension ShapeDemand {
  fileprivate init(_ demand: Reeve_Api_V1_Demand) throws(Refusal) {
    self.init(
      key: demand.key,
      resources: try Resources(demand.resources, in: Limits.nodeAmounts, field: "resources"),
      constraints: demand.constraints.map { AttributeConstraint($0) },
      count: Int(try Refusal.check(demand.count, in: 0 ... .max, field: "count")),
      racks: demand.preferredRacks,
      wait: try TimeSpan(timeout: demand.preferenceTimeout, field: "preference_timeout"),
      isPinned: demand.pinned
    )
    guard resources.cpuMillis > 0 else {
      throw Refusal(
        .invalid,
        field: "resources",
        "the slice has no CPUs",
        hint: "request at least 0.001 CPUs"
      )
    }
    try constraints.validate(field: "constraints")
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
    guard self < .zero || self > Limits.timeLimit else { return }
    throw Refusal(
      .invalid,
      field: field,
      "\(timeout.seconds) seconds is out of range",
      hint: "use 0 seconds to 3650 days"
    )
  }
}

extension Reeve_Api_V1_ApiError {
  init(_ refusal: Refusal) {
    self.init()
    (code, field, message, hint) = (refusal.code.rawValue, refusal.field, refusal.message, refusal.hint)
  }
}

extension Reeve_Api_V1_Offer {
  init(_ offer: FrameworkOffer) {
    self.init()
    (offerID, demandKey, rack, node) = (offer.id.rawValue, offer.key, offer.rack, offer.node ?? "")
    (resources, count) = (Reeve_Api_V1_Resources(offer.resources), Int32(clamping: offer.count))
    ttl = Google_Protobuf_Duration(offer.expires)
  }
}

extension Reeve_Api_V1_RescindReason {
  init(_ reason: RescindReason) {
    switch reason {
    case .expired: self = .expired
    case .wantedByOthers: self = .wantedByOthers
    case .rackLost: self = .rackLost
    case .nodeLost: self = .nodeLost
    case .beyondLimit: self = .beyondLimit
    case .notDemanded: self = .notDemanded
    }
  }
}

extension Reeve_Api_V1_TaskUpdate {
  init(_ update: TaskUpdate) {
    self.init()
    (updateID, taskID, node) = (update.id, update.task, update.node)
    state = update.state.map { Reeve_Api_V1_TaskState($0) } ?? .unspecified
    reason = Reeve_Api_V1_FailureReason(update.reason)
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
