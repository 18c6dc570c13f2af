package import ReeveModel

extension FrameworkRequest {
  /// Decodes and validates a request. After an error, nothing has changed, and the stream continues.
  /// - Parameters:
  ///   - message: any message except a heartbeat, after the subscription.
  ///   - info: the framework that sent it.
  /// - Throws: `Refusal` or `WireError` with the name of the field.
  package init(wire message: Reeve_V1_FrameworkUp, of info: FrameworkInfo) throws {
    switch message.message {
    case .demand(let demand): self = .demand(try demand.checked())
    case .accept(let accept):
      self = .accept(accept.offers.map { OfferID($0) }, try accept.checked(of: info), hasRoom: true)
    case .decline(let decline): self = .decline(decline.offers.map { OfferID($0) })
    case .kill(let kill):
      guard !kill.tasks.isEmpty else {
        throw Refusal(.invalid, field: "tasks", "no task given", hint: "name the tasks to stop")
      }
      self = .kill(try kill.tasks.checked())
    case .acknowledge(let acknowledge): self = .acknowledge(acknowledge.ids)
    case .reconcile(let reconcile): self = .reconcile(try reconcile.tasks.checked())
    case .tearDown: self = .tearDown
    case .subscribe:
      throw Refusal(
        .invalid,
        field: "subscribe",
        "duplicate subscription",
        hint: "subscribe once, at the start of the stream"
      )
    case .taskMessage(let message):
      try TaskName.validate(message.task, of: "task", field: "task")
      let line = [UInt8](message.data)
      try TaskMessage.validate(line)
      self = .message(message.task, line)
    case .heartbeat, .batch, nil:
      throw Refusal(.invalid, field: "message", "the message is empty, or unknown to this version")
    }
  }
}

extension Reeve_V1_Accept {
  fileprivate func checked(of info: FrameworkInfo) throws -> JobSpec {
    let spec = try JobSpec(wire: tasks)
    guard spec.id == info.id, !spec.addition.isEmpty else {
      throw Refusal(
        .invalid,
        field: "tasks",
        "the tasks have the job ID \(spec.id.text.quoted) and the addition \(spec.addition.quoted)",
        hint: "use the framework's ID \"\(info.id)\", and name the accept in the addition, such as "
          + "\"accept-1\""
      )
    }
    guard spec.count > 0 else {
      throw Refusal(
        .invalid,
        field: "tasks",
        "the accept has no tasks",
        hint: "decline the offers that you don't use"
      )
    }
    try spec.validate()
    return spec
  }
}

/// Maximum number of shapes in a framework's demand.
private let shapesMax = 256

extension Reeve_V1_Demand {
  fileprivate func checked() throws -> [ShapeDemand] {
    guard shapes.count <= shapesMax else {
      throw Refusal(
        .tooLarge,
        field: "shapes",
        "too many shapes (\(shapes.count))",
        hint: "demand at most \(shapesMax)"
      )
    }
    var keys: Set<UInt32> = []
    return try zip(try [ShapeDemand](wire: self), shapes).enumerated().map { i, pair in
      let (demand, wire) = pair
      guard keys.insert(demand.key).inserted else {
        throw Refusal(
          .duplicate,
          field: "shapes[\(i)].key",
          "duplicate shape key \(demand.key)",
          hint: "give each shape its own key"
        )
      }
      guard demand.resources.cpuMillis > 0 else {
        throw Refusal(
          .invalid,
          field: "shapes[\(i)].shape",
          "the shape has no CPUs",
          hint: "request at least 0.001 CPUs"
        )
      }
      if case .UNRECOGNIZED(let kind) = wire.kind {
        throw Refusal(
          .invalid,
          field: "shapes[\(i)].kind",
          "unknown slice kind \(kind)",
          hint: "use pooled (0) or pinned (1)"
        )
      }
      try demand.constraints.validate(field: "shapes[\(i)].constraints")
      return demand
    }
  }
}

extension [String] {
  fileprivate func checked() throws -> [String] {
    for (i, name) in enumerated() { try TaskName.validate(name, of: "task", field: "tasks[\(i)]") }
    return self
  }
}
