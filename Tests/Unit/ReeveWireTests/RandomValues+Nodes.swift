import ReeveModel

/// Messages between a node and its rack.
extension RandomValues {
  mutating func health() -> NodeHealth {
    var health = NodeHealth(
      problem: word(),
      interruption: some { $0.one(of: InterruptionStage.allCases) },
      stopTime: wall()
    )
    health.hookFailure = some { HookFailure($0.bool() ? .prolog : .epilog, task: $0.task(), user: $0.word()) }
    return health
  }

  mutating func epochs() -> ClosedRange<WriteEpoch> {
    let a = u32()
    let b = u32()
    return WriteEpoch(min(a, b))...WriteEpoch(max(a, b))
  }

  mutating func nodeWrites() -> NodeWrites { NodeWrites(unsynced: epochs(), lost: some { $0.epochs() }) }

  mutating func nodeStatement() -> NodeRegistration {
    var statement = statementWithoutWrites()
    statement.knowsWindows = bool()
    statement.version = "0.2.1"
    statement.writes = some { $0.nodeWrites() }
    return statement
  }

  private mutating func statementWithoutWrites() -> NodeRegistration {
    NodeRegistration(
      node: node(),
      name: name(),
      incarnation: bits(64),
      serial: bits(64),
      address: word(),
      total: nodeResources(),
      attributes: attributes(),
      units: nodeUnits(),
      running: list {
        var held = NodeRegistration.HeldAttempt(
          start: $0.start(),
          resources: $0.nodeResources(),
          placement: $0.placement()
        )
        if held.placement.hasExtras { held.sharedGPU = $0.some { $0.count(($0.isFull ? 1 : 0)...3) } }
        return held
      },
      ends: list { $0.end() },
      obeyed: generation(),
      health: health()
    )
  }

  mutating func nodeReport() -> NodeReport {
    var report = NodeReport(
      starts: list { $0.start() },
      ends: list { $0.end() },
      refused: list { $0.taskAttempt() },
      health: some { $0.health() }
    )
    report.data = nodeData()
    report.attributes = some { _ in [TaskTemplate.Variable(name: "driver", value: "jail")] }
    report.waits = some { $0.list { AttemptWait($0.attempt(), for: $0.one(of: AttemptWait.Cause.allCases)) } }
    report.usage = some { $0.nodeUse() }
    report.usableDisk = some { Int64($0.count(1...9)) << 30 }
    report.writes = some { $0.nodeWrites() }
    report.sharedGPUs = list { SharedGPUGrant(attempt: $0.attempt(), device: $0.count(1...9)) }
    report.resized = list { ResizedAttempt(attempt: $0.attempt(), resources: $0.resources()) }
    return report
  }

  mutating func nodeOrders() -> NodeCommands {
    var orders = NodeCommands()
    orders.launches = launches()
    orders.kills = list { $0.kill() }
    orders.acknowledged = list { $0.attempt() }
    orders.recalled = list { $0.attempt() }
    orders.confirmsDrain = bool()
    orders.excusedTask = some { TaskNumber($0.bits(62) + 1) }
    orders.promisedMemory = some { $0.list { $0.promise() } }
    orders.windows = some { $0.list { $0.window().period } }
    orders.recordedPowerCut = WriteEpoch(u32())
    orders.messages = messages()
    orders.signals = signals()
    orders.data = nodeDataOrders()
    return orders
  }

  mutating func promise() -> PromisedMemory {
    PromisedMemory(node: node(), bytes: Int64(u32()), ending: Set(list { $0.attempt() }))
  }

  mutating func placedNode() -> RegisteredNode {
    var node = rosterNode()
    node.isVirtual = bool()
    return node
  }

  mutating func signals() -> [AttemptSignal] {
    let signal = TaskSignal(number: UInt8(count(1...64)), to: one(of: TaskSignal.Target.allCases))
    return [AttemptSignal(signal, for: attempt())]
  }

  mutating func messages() -> TaskMessages {
    list { TaskMessage(to: $0.attempt(), Array($0.word().utf8)) }.reduce(into: TaskMessages()) {
      _ = $0.add($1)
    }
  }

  mutating func nodeOffer() -> NodeOffer {
    var claimed = UsedExtras()
    if bool() {
      claimed.wholeGPUs = Int64(u32())
      claimed.sharedGPUs = list { .init(device: Int($0.i32()), usedMillis: Int64($0.u32())) }
      claimed.units = nodeUnits()
      claimed.groups = list { $0.word() }
      claimed.exclusiveCount = Int(u32())
    }
    return NodeOffer(
      node: node(),
      availability: one(of: NodeOffer.Availability.allCases),
      free: free(),
      occupants: Int(u32()),
      extras: claimed,
      profile: some {
        NodeProfile(
          name: $0.word(),
          total: $0.nodeResources(),
          units: $0.nodeUnits(),
          attributes: $0.attributes()
        )
      }
    )
  }
}
