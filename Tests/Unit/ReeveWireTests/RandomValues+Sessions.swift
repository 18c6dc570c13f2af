import ReeveModel

// The messages of sessions.
extension RandomValues {
  mutating func taskAttempt() -> TaskAttempt { TaskAttempt(attempt: attempt(), task: task()) }
  mutating func start() -> TaskStart {
    TaskStart(
      attempt: attempt(),
      task: task(),
      node: node(),
      started: wall(),
      placement: placement(),
      units: list(0...2) { $0.units() }
    )
  }
  mutating func kill() -> KillCommand { KillCommand(attempt: attempt(), reason: reason()) }
  mutating func usage() -> TaskEnd.Usage {
    .init(cpu: span(), memoryPeak: amount(), readBytes: amount(), writeBytes: amount())
  }
  /// The message is never empty, because a view drops an end without any detail.
  mutating func outputs() -> TaskOutputs {
    let values = list(0...3) { TaskTemplate.Variable(name: "k-\($0.bits(8))", value: $0.word()) }
    var outputs = (try? TaskOutputs(values)) ?? TaskOutputs()
    outputs.set(files: list(0...2) { $0.writtenFile() })
    outputs.lineage = lineage()
    return outputs
  }
  mutating func end() -> TaskEnd {
    var end = TaskEnd(
      attempt: attempt(),
      task: task(),
      node: node(),
      reason: reason(),
      status: i32(),
      started: wall(),
      ended: wall(),
      usage: bool() ? usage() : .init(),
      detail: some { $0.detail() }
    )
    end.earlier = UInt16(bits(16))
    end.preemptor = task()
    end.memoryStep = UInt8(bits(8))
    end.epoch = WriteEpoch(u32())
    end.placement = placement()
    end.detail?.pastAttempts = list { $0.pastAttempt() }
    end.detail?.missingInputs = list { $0.dataName() }
    end.locality = some { $0.locality() }
    return end
  }

  mutating func rosterNode() -> RegisteredNode {
    RegisteredNode(number: node(), name: word(), lowestGeneration: bool() ? generation() : .none)
  }

  mutating func rackAssignment() -> RackAssignment {
    RackAssignment(
      rack: rack(),
      name: word(),
      term: term(),
      generation: generation(),
      nodes: list { $0.rosterNode() },
      services: list { $0.serviceChange() },
      placement: isFull ? .spread : rule(),
      nodeTimeout: TimeSpan(microseconds: max(1, amount())),
      removed: list { $0.node() }
    )
  }

  mutating func nodeStatus() -> NodeStatus {
    var status = NodeStatus(
      number: node(),
      name: word(),
      state: one(of: NodeStatus.Liveness.allCases),
      total: nodeResources(),
      free: free(),
      running: Int(u32()),
      address: word(),
      attributes: attributes(),
      health: health(),
      trialReason: word(),
      units: list { $0.units() },
      unitsFree: list { $0.units() }
    )
    status.version = "0.2.1"
    status.silentSince = WallTime(microseconds: Int64(u32()))
    status.foreignGeneration = bool() ? generation() : nil
    status.gpuRemainders = list { Int64($0.u32()) }
    status.data = some { $0.dataFigures() } ?? DataFigures()
    status.usage = some { $0.nodeUse() }
    status.images = some { $0.list { $0.nodeImage() } }
    status.failedTasks = list { $0.task() }
    status.incarnation = bits(64)
    status.waits = list { AttemptWait($0.attempt(), for: $0.one(of: AttemptWait.Cause.allCases)) }
    status.writes = some { $0.nodeWrites() }
    return status
  }

  mutating func rackOffer() -> RackOffer {
    RackOffer(
      nodes: list { $0.nodeOffer() },
      backlog: list { .init(shape: $0.shape(), count: Int($0.u32())) },
      lowestPriorities: list { .init(role: RoleNumber($0.u32()), priority: $0.i32()) },
      localityWait: some { $0.span() }
    )
  }

  mutating func rackReport() -> RackReport {
    var report = RackReport()
    report.countedIn = bits(62)
    report.waiting = list { $0.taskAttempt() }
    report.started = list { $0.start() }
    report.ends = list { $0.end() }
    report.returned = list { $0.taskAttempt() }
    report.lost = list { LostAttempt($0.taskAttempt(), on: $0.node()) }
    report.offer = some { $0.rackOffer() }
    report.nodes = list { $0.nodeStatus() }
    report.grantedReservations = list { GrantedReservation(id: $0.reservation(), node: $0.node()) }
    report.lostReservations = list { $0.reservation() }
    report.preempted = list { PreemptedAttempt(attempt: $0.attempt(), for: $0.reservation()) }
    report.data = dataExchange()
    return report
  }

  mutating func rackOrders() -> RackCommands {
    var orders = RackCommands()
    orders.batch = bits(62)
    orders.launches = launches()
    orders.kills = list { $0.kill() }
    orders.acknowledged = list { $0.attempt() }
    orders.recalls = list { Recall(shape: $0.shape(), count: Int($0.u32())) }
    orders.messages = messages()
    orders.signals = signals()
    orders.arrivals = list { $0.rosterNode() }
    orders.departures = list { $0.node() }
    orders.removals = list { $0.node() }
    orders.recordedPowerCuts = list { RecordedPowerCut(node: $0.node(), epoch: WriteEpoch($0.u32())) }
    orders.data = dataExchange()
    orders.reservations = list { random in
      ReservationRequest(
        id: random.reservation(),
        shape: random.shape(),
        suggestedNode: random.some { NodeNumber(max(1, $0.u32())) },
        reclaimLimits: random.list {
          ReservationRequest.ReclaimLimit(role: RoleNumber($0.u32()), limit: $0.resources())
        },
        preemption: random.some {
          ReservationRequest.Preemption(role: RoleNumber($0.u32()), below: $0.i32())
        },
        stoppingMembers: random.list { $0.attempt() }
      )
    }
    orders.reservationUses = list { ReservationUse(attempt: $0.attempt(), reservation: $0.reservation()) }
    orders.releases = list { $0.reservation() }
    orders.placement = some { $0.rule() }
    orders.services = list { $0.serviceChange() }
    orders.attemptFacts = list { random in
      AttemptFacts(
        attempt: random.attempt(),
        role: RoleNumber(random.u32()),
        priority: random.i32(),
        nodes: UInt16(random.count(1...9))
      )
    }
    orders.dropsTemplates = bool()
    orders.droppedShapes = [3, 8].map { ShapeNumber($0) }
    orders.promisedMemory = some { $0.list { $0.promise() } }
    orders.closedNodes = some { $0.list { $0.node() } }
    orders.suggestions = list {
      NodeSuggestion(
        attempt: $0.attempt(),
        node: $0.node(),
        cause: $0.one(of: PlacementReason.Cause.allCases)
      )
    }
    orders.shapes = list { random in
      let shape = Shape(random.resources(), random.list { $0.constraint() }, random.placement())
      return NumberedShape(number: random.shape(), shape: shape)
    }
    return orders
  }
}
