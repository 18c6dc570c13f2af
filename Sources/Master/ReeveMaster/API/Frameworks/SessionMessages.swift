import Foundation
import ReeveAPI
import ReeveModel
import ReeveWire
import SwiftProtobuf

// Converts the messages of framework_service.proto. Errors name fields within the part of the request that is set.

extension FrameworkInfo {
  init(_ message: Reeve_Api_V1_Subscribe) throws(Refusal) {
    self.init(
      id: JobID(message.frameworkID),
      name: message.displayName,
      role: message.role.isEmpty ? Role.defaultName : message.role,
      failover: try TimeSpan(timeout: message.failoverTimeout, field: "failover_timeout")
    )
    try validate()
  }
}

extension FrameworkRequest {
  /// Converts and validates a request after the subscription. It must not be a heartbeat.
  init(_ request: Reeve_Api_V1_OpenSessionRequest, of info: FrameworkInfo) throws {
    // The conversion of the internal protocol has the checks that both protocols need.
    var wire = Reeve_V1_FrameworkUp()
    switch request.request {
    case .accept(let accept):
      self = .accept(accept.offerIds.map { OfferID($0) }, try JobSpec(accept, of: info), hasRoom: true)
      return
    case .setDemand(let message):
      wire.demand.shapes = try message.demands.enumerated().map { i, demand in
        Reeve_V1_ShapeDemand(try ShapeDemand(demand, field: "demands[\(i)]"))
      }
    case .decline(let message): wire.decline.offers = message.offerIds
    case .acknowledge(let message): wire.acknowledge.ids = message.updateIds
    case .kill(let message): wire.kill.tasks = message.taskIds
    case .reconcile(let message): wire.reconcile.tasks = message.taskIds
    case .sendMessage(let message):
      wire.taskMessage = .with { ($0.task, $0.data) = (message.taskID, message.line) }
    case .tearDown: wire.tearDown = Reeve_V1_TearDown()
    case .subscribe:
      throw Refusal(.invalid, "the framework has subscribed already", hint: "subscribe once per session")
    case .heartbeat, nil: throw Refusal.missing("request", hint: "set one of its fields, such as set_demand")
    }
    try self.init(wire: wire, of: info)
  }
}

extension ShapeDemand {
  fileprivate init(_ demand: Reeve_Api_V1_Demand, field: String) throws(Refusal) {
    self.init(
      key: demand.key,
      resources: try Resources(demand.resources, in: Limits.nodeAmounts, field: "\(field).resources"),
      constraints: demand.constraints.map { AttributeConstraint($0) },
      count: Int(try Refusal.check(demand.count, in: 0 ... .max, field: "\(field).count")),
      racks: demand.preferredRacks,
      wait: try TimeSpan(timeout: demand.preferenceTimeout, field: "\(field).preference_timeout"),
      isPinned: demand.pinned
    )
  }
}

extension JobSpec {
  fileprivate init(_ accept: Reeve_Api_V1_AcceptOffers, of info: FrameworkInfo) throws(Refusal) {
    guard !accept.tasks.isEmpty else { throw .missing("tasks", hint: "decline offers that you don't need") }
    // The core doesn't see times up to 1970, because the conversion drops them.
    guard !accept.tasks.contains(where: \.hasBeginTime) else {
      let hint = "the tasks of an accept start at once, so send only tasks that are ready"
      throw Refusal(.invalid, field: "tasks", "a task has a begin time", hint: hint)
    }
    let addition = accept.requestID.isEmpty ? UUID().uuidString : accept.requestID
    try JobID(addition).validate(field: "request_id")
    self = try JobSpecBuilder(.with { $0.tasks = accept.tasks }, addition: addition).finish()
    id = info.id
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
