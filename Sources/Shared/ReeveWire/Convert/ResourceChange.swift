package import ReeveModel

extension Reeve_V1_ResourceChange {
  package init(_ change: ResourceChange) {
    self.init()
    if let amount = change.cpuMillis { cpuMillis = Reeve_V1_AmountChange(amount) }
    if let amount = change.memory { memory = Reeve_V1_AmountChange(amount) }
    if let amount = change.disk { disk = Reeve_V1_AmountChange(amount) }
    if let amount = change.time { timeMicros = Reeve_V1_AmountChange(amount) }
    if let millis = change.gpuMillis { gpuMillis.amount = millis }
    nodes = UInt32(clamping: change.nodes ?? 0)
    droppedConstraint = change.droppedConstraint ?? ""
    beginMicros = change.beginTime?.microseconds ?? 0
    constraints = change.constraints.map { constraint in
      var wire = Reeve_V1_ConstraintChange()
      wire.attribute = constraint.attribute
      wire.values = constraint.values
      wire.negated = constraint.isNegated
      return wire
    }
    for variable in change.variables { variables[variable.name] = variable.value }
  }
}

extension Reeve_V1_AmountChange {
  fileprivate init(_ amount: ResourceChange.Amount) {
    self.init()
    switch amount {
    case .to(let amount): self.amount = amount
    case .by(let amount):
      self.amount = amount
      relative = true
    }
  }
}

extension ResourceChange {
  package init(wire: Reeve_V1_ResourceChange) throws(WireError) {
    self.init(
      cpuMillis: wire.hasCpuMillis ? try Amount("cpu_millis", wire: wire.cpuMillis) : nil,
      memory: wire.hasMemory ? try Amount("memory", wire: wire.memory) : nil,
      disk: wire.hasDisk ? try Amount("disk", wire: wire.disk) : nil,
      time: wire.hasTimeMicros ? try Amount("time_micros", wire: wire.timeMicros) : nil
    )
    if wire.hasGpuMillis { gpuMillis = try check("gpu_millis", wire.gpuMillis.amount, in: Limits.amounts) }
    if wire.nodes > 0 { nodes = Int(try check("nodes", Int64(wire.nodes), in: 1...Int64(Limits.gangNodes))) }
    if !wire.droppedConstraint.isEmpty { droppedConstraint = wire.droppedConstraint }
    if wire.beginMicros != 0 { beginTime = try WallTime("begin_micros", wire: wire.beginMicros) }
    constraints = wire.constraints.map {
      AttributeConstraint($0.attribute, in: $0.values, isNegated: $0.negated)
    }
    variables = wire.variables.sorted { $0.key < $1.key }.map {
      TaskTemplate.Variable(name: $0.key, value: $0.value)
    }
  }
}

extension Reeve_V1_ResizeReply {
  package init(_ result: Result<Resources, Refusal>) {
    self.init()
    switch result {
    case .success(let resources): self.resources = Reeve_V1_Resources(resources)
    case .failure(let refusal): problem = Reeve_V1_Problem(refusal)
    }
  }
}

extension ResourceChange.Amount {
  fileprivate init(_ field: String, wire: Reeve_V1_AmountChange) throws(WireError) {
    let bounds = wire.relative ? Limits.freeAmounts : Limits.amounts
    let amount = try check(field, wire.amount, in: bounds)
    self = wire.relative ? .by(amount) : .to(amount)
  }
}

extension Reeve_V1_ResizedTemplate {
  init(_ template: ResizedTemplate) {
    self.init()
    number = template.number.rawValue
    base = template.base.rawValue
    change = Reeve_V1_ResourceChange(template.change)
  }
}

extension ResizedTemplate {
  init(wire: Reeve_V1_ResizedTemplate) throws(WireError) {
    self.init(
      number: TemplateNumber(wire.number),
      base: TemplateNumber(wire.base),
      change: try ResourceChange(wire: wire.change)
    )
  }
}
