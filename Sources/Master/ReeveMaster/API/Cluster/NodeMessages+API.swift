package import ReeveAPI
package import ReeveModel
import ReeveRuntime
import SwiftProtobuf

extension Reeve_Api_V1_Node {
  package init(_ node: NodeView) {
    self.init()
    let status = node.status
    name = status.name
    rack = node.rack
    plannedFor = node.plannedFor
    address = (try? NodeAddress(parsing: status.address))?.direct.description ?? ""
    state = Reeve_Api_V1_NodeState(node)
    problem = status.health.isHealthy || status.state == .lost ? status.trialReason : status.health.problem
    if state == .up, let bar = node.bars.first {
      problem = "refuses \(node.bars.map(\.user).joined(separator: ", ")): \(bar.reason)"
    }
    version = status.version
    outdated = ReleaseVersion.current.isNewer(than: status.version)
    drained = node.drain != nil
    if let end = node.drain?.endsAt { drainDeadlineTime = Google_Protobuf_Timestamp(end) }
    if status.silentSince > .none {
      let silence = max(0, BootClock().now().wall.microseconds - status.silentSince.microseconds)
      problem = "silent for \(Amounts.span(.microseconds(silence))), \(problem)"
    }
    if state != .lost, state != .unknown { occupancy = Reeve_Api_V1_Occupancy(node.occupancy) }
    if let drain = node.drain { drainRecord = Reeve_Api_V1_DrainRecord(drain.record) }
    inMaintenance = node.windows.first?.period.contains(.machine) ?? false
    windows = node.windows.map { window in
      .with {
        $0.startTime = Google_Protobuf_Timestamp(window.period.lowerBound)
        $0.endTime = Google_Protobuf_Timestamp(window.period.upperBound)
        $0.record = Reeve_Api_V1_DrainRecord(window.record)
      }
    }
    runningTaskCount = Int32(clamping: status.running)
    total = Reeve_Api_V1_Resources(status.total)
    free = Reeve_Api_V1_Resources(status.free)
    attributes = status.attributes.joinedByName.byName
    if let nodeUsage = status.usage { usage = Reeve_Api_V1_NodeUsage(nodeUsage) }
    data = Reeve_Api_V1_NodeDataStats(status.data)
    freeGpus = Double(status.freeGPUMillis) / 1_000
    for unit in status.units {
      customResources[unit.name] = unit.count
      freeCustomResources[unit.name] = status.unitsFree[unit.name]?.count ?? 0
    }
  }
}

extension Reeve_Api_V1_DrainRecord {
  fileprivate init(_ record: DrainRecord) {
    self.init()
    reason = record.reason
    author = record.author
    createTime = Google_Protobuf_Timestamp(record.time)
  }
}

extension Reeve_Api_V1_NodeState {
  init(_ node: NodeView) {
    switch node.status.state {
    case .suspect: self = .suspect
    case .lost: self = .lost
    case .unknown: self = .unknown
    case .up where node.status.health.interruption != nil: self = .interrupted
    case .up where node.drain != nil: self = node.status.running > 0 ? .draining : .drained
    case .up where !node.status.health.isHealthy: self = .unhealthy
    case .up: self = node.status.trialReason.isEmpty ? .up : .failing
    }
  }
}

extension Reeve_Api_V1_NodeUsage {
  fileprivate init(_ nodeUsage: NodeUse) {
    self.init()
    cpus = Double(nodeUsage.cpuMillis) / 1_000
    memoryBytes = nodeUsage.memory
    diskAvailableBytes = nodeUsage.diskFree
    load = Double(nodeUsage.load) / 1_000
    cpuPressure = Double(nodeUsage.pressure.cpu) / 1_000
    memoryPressure = Double(nodeUsage.pressure.memory) / 1_000
    ioPressure = Double(nodeUsage.pressure.io) / 1_000
    receiveByteRate = nodeUsage.received
    sendByteRate = nodeUsage.sent
  }
}

extension Reeve_Api_V1_NodeDataStats {
  fileprivate init(_ data: DataFigures) {
    self.init()
    fileCount = data.files
    storedBytes = data.bytes
    cachedBytes = data.cachedBytes
    localBytes = data.localBytes
    fetchedBytes = data.fetchedBytes
    servedBytes = data.servedBytes
  }
}

extension Reeve_Api_V1_Rack {
  package init(_ rack: RackView) {
    self.init()
    name = rack.name
    address = rack.address
    generation = rack.generation.description
    switch rack.state {
    case .connected: state = .connected
    case .recovering: state = .recovering
    case .away: state = .away
    }
    version = rack.version
    outdated = ReleaseVersion.current.isNewer(than: rack.version)
    nodeCount = Int32(clamping: rack.nodes)
    assignedTaskCount = Int64(rack.assigned)
    total = Reeve_Api_V1_Resources(rack.occupancy.total.standard)
    free = Reeve_Api_V1_Resources(rack.occupancy.free.standard)
    occupancy = Reeve_Api_V1_Occupancy(rack.occupancy)
  }
}

extension Reeve_Api_V1_Node {
  init(loadsOf view: NodeView) {
    self.init(view)
    attributes = [:]
    address = ""
    clearUsage()
    clearData()
    let fullest = occupancy.fullest
    let requested = view.loads.reduce(0.0) { $0 + $1.requested.amount(of: fullest.name) }
    loads = view.loads.map { load in
      var message = Reeve_Api_V1_NodeLoad()
      message.frameworkID = load.framework.text
      message.user = load.user
      message.taskCount = Int32(clamping: load.tasks)
      message.repeatedTaskCount = Int32(clamping: load.repeatedTasks)
      message.cpus = load.requested.amount(of: "cpus")
      message.customResources = load.requested.customUnits
      // An exclusive task also holds resources that it hasn't requested.
      let weight =
        requested > 0 ? load.requested.amount(of: fullest.name) / requested : 1 / Double(view.loads.count)
      message.part = fullest.part * weight
      return message
    }
  }
}
