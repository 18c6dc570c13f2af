package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_Role {
  init(_ view: RoleView) {
    self.init()
    name = view.role.name
    weight = view.role.weight
    if let amounts = view.role.guarantee { guarantee = Reeve_Api_V1_Quota(amounts) }
    if view.role.limit != .unlimited { limit = Reeve_Api_V1_Quota(view.role.limit) }
    frameworkCount = Int32(clamping: view.frameworks)
    usedCustomResources = view.used.customUnits
    used = Reeve_Api_V1_Resources(view.used.standard)
    offered = Reeve_Api_V1_Resources(view.offered)
    share = Reeve_Api_V1_Share(SharePair(share: view.share, fairShare: view.fairShare))
    history = Reeve_Api_V1_ShareHistory(view.history)
    if let blocked = view.blocked {
      blockedRequest = Reeve_Api_V1_Resources(blocked.resources.standard)
      blockedCustomResources = blocked.resources.customUnits
      blockedFrameworkID = blocked.framework.text
    }
    preemptedCount = Int64(view.wasted.preempted)
    preemptedCpuDuration = Google_Protobuf_Duration(view.wasted.coreTime)
  }
}

extension ResourceSet {
  var customUnits: [String: Double] {
    Dictionary(uniqueKeysWithValues: custom.map { ($0.name, Double($0.millis) / 1_000) })
  }
}

extension Reeve_Api_V1_Quota {
  package init(_ quota: ResourceQuota) {
    self.init()
    let amounts = quota.standard
    func units(_ millis: Int64) -> Double { millis == ResourceQuota.removal ? -1 : Double(millis) / 1_000 }
    customResources = quota.custom.mapValues(units)
    if amounts.cpuMillis != .max { cpus = units(amounts.cpuMillis) }
    if amounts.memory != .max { memoryBytes = amounts.memory }
    if amounts.disk != .max { diskBytes = amounts.disk }
  }
}

extension RoleChange.Quota {
  init(_ quota: Reeve_Api_V1_Quota, field: String) throws(Refusal) {
    var message = Reeve_Api_V1_Resources()
    if quota.cpus != -1 { message.cpus = quota.cpus }
    if quota.memoryBytes != -1 { message.memoryBytes = quota.memoryBytes }
    if quota.diskBytes != -1 { message.diskBytes = quota.diskBytes }
    let cpuMillis = try Resources(message, in: Limits.amounts, field: field).cpuMillis
    let amounts = Resources(
      cpuMillis: quota.cpus == -1 ? ResourceQuota.removal : quota.hasCpus ? cpuMillis : .max,
      memory: quota.hasMemoryBytes ? quota.memoryBytes : .max,
      disk: quota.hasDiskBytes ? quota.diskBytes : .max
    )
    var custom: [String: Int64] = [:]
    for (name, amount) in quota.customResources.sorted(by: { $0.key < $1.key }) {
      custom[name] =
        amount == -1
        ? ResourceQuota.removal
        : try Quantity.unitMillis("\(amount)", of: name, field: "\(field).custom_resources")
    }
    self = amounts == .unlimited && custom.isEmpty ? .none : .amounts(amounts, custom: custom)
  }
}

extension Resources {
  /// Converts amounts that can't be negative. `bytes` bounds memory and disk.
  init(_ message: Reeve_Api_V1_Resources, in bytes: ClosedRange<Int64>, field: String) throws(Refusal) {
    do throws(Refusal) {
      let cpuMillis = try Quantity.cpuMillis(cpus: message.cpus, field: "cpus")
      guard cpuMillis >= 0 else {
        throw Refusal(
          .invalid,
          field: "cpus",
          "invalid number of CPUs \(message.cpus)",
          hint: "use a positive number"
        )
      }
      self.init(
        cpuMillis: cpuMillis,
        memory: try Refusal.check(message.memoryBytes, in: bytes, field: "memory_bytes"),
        disk: try Refusal.check(message.diskBytes, in: bytes, field: "disk_bytes")
      )
    } catch { throw error.below(field) }
  }
}

extension Reeve_Api_V1_Share {
  fileprivate init(_ pair: SharePair) {
    self.init()
    actual = pair.share
    fair = pair.fairShare
  }
}

extension Reeve_Api_V1_ShareHistory {
  fileprivate init(_ history: ShareHistory) {
    self.init()
    mean = Reeve_Api_V1_Share(history.mean)
    minutes = history.minutes.map { Reeve_Api_V1_Share($0) }
  }
}

extension Reeve_Api_V1_User {
  init(_ view: UserView) {
    self.init()
    name = view.name
    used = Reeve_Api_V1_Resources(view.used.standard)
    usedCustomResources = view.used.customUnits
    share = Reeve_Api_V1_Share(view.now)
    history = Reeve_Api_V1_ShareHistory(view.history)
    limits = Reeve_Api_V1_UserLimits(view.limits)
    disabled = view.isDisabled
    pendingTaskCount = Int64(view.pendingTasks)
    storedBytes = Int64(view.storedBytes)
  }
}

extension Reeve_Api_V1_Framework {
  init(_ view: FrameworkView) {
    self.init()
    frameworkID = view.info.id.text
    displayName = view.info.name
    role = view.info.role
    user = view.info.user
    connected = view.state == .connected
    usedCustomResources = view.used.customUnits
    if view.job.submitted != .none {
      jobID = view.job.id.text
      createTime = Google_Protobuf_Timestamp(view.job.submitted)
    }
    answerTime = Google_Protobuf_Duration(view.info.answerTime)
    failoverTimeout = Google_Protobuf_Duration(view.info.failover)
    if !connected { remainingFailover = Google_Protobuf_Duration(view.leaves) }
    used = Reeve_Api_V1_Resources(view.used.standard)
    offered = Reeve_Api_V1_Resources(view.offered)
    share = Reeve_Api_V1_Share(SharePair(share: view.share, fairShare: view.fairShare))
    taskCounts = Reeve_Api_V1_Job(view.job).taskCounts
    demands = view.demands.map { Reeve_Api_V1_DemandStatus($0) }
    waitReason = Reeve_Api_V1_FrameworkWaitReason(view.code)
    waitMessage = view.sentence
    history = Reeve_Api_V1_ShareHistory(view.history)
    let counts = view.offerCounts
    offerCounts.accepted = Int64(counts.accepted)
    offerCounts.declined = Int64(counts.declined)
    offerCounts.expired = Int64(counts.expired)
    offerCounts.rescinded = Int64(counts.rescinded)
  }
}

extension Reeve_Api_V1_FrameworkWaitReason {
  fileprivate init(_ code: FrameworkView.OfferCode) {
    switch code {
    case .away: self = .away
    case .noDemand: self = .noDemand
    case .offered: self = .offered
    case .resting: self = .resting
    case .limit: self = .limit
    case .share: self = .share
    case .gathering: self = .gathering
    case .resources: self = .resources
    case .noRack: self = .noRack
    case .diskLow: self = .diskLow
    case .notYetConsidered: self = .notYetConsidered
    }
  }
}

extension Reeve_Api_V1_DemandStatus {
  fileprivate init(_ view: FrameworkView.DemandView) {
    self.init()
    key = view.key
    resources = Reeve_Api_V1_Resources(view.resources)
    (gpus, customResources) = view.units.gpusAndOthers
    nodeCount = Int32(clamping: view.nodes)
    constraints = view.constraints.map { Reeve_Api_V1_Constraint($0) }
    count = Int64(view.count)
    offeredCount = Int64(view.offered)
    declineCount = Int32(clamping: view.declines)
    if view.remainingPause > .zero { remainingDelay = Google_Protobuf_Duration(view.remainingPause) }
  }
}

extension Reeve_Api_V1_OpenOffer {
  init(_ view: OfferView) {
    self.init()
    offerID = view.id.rawValue
    frameworkID = view.framework.text
    role = view.role
    rack = view.rack
    resources = Reeve_Api_V1_Resources(view.resources)
    count = Int64(view.count)
    (gpus, customResources) = view.units.gpusAndOthers
    nodeCount = Int32(clamping: view.nodes)
    age = Google_Protobuf_Duration(view.age)
    ttl = Google_Protobuf_Duration(view.expires)
  }
}
