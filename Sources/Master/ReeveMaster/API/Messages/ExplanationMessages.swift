package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_Explanation {
  package init(_ explanation: Explanation) {
    self.init()
    task = Reeve_Api_V1_Task(explanation.task, withSettings: true)
    prioritySource = explanation.prioritySource?.task ?? ""
    code = Reeve_Api_V1_ExplanationCode(explanation.code)
    message = explanation.sentence
    queuePosition = Int32(clamping: explanation.ahead)
    unmetDependencies = explanation.waitsFor.map { ancestor in
      var message = Reeve_Api_V1_UnmetDependency()
      message.jobID = ancestor.job.text
      message.taskID = ancestor.task
      message.state = Reeve_Api_V1_TaskState(ancestor.state)
      return message
    }
    unmetDependencyCount = Int32(clamping: explanation.waitsForCount)
    racks = explanation.racks.map { Reeve_Api_V1_RackFit($0) }
    rankTerms = explanation.terms.map { term in
      var message = Reeve_Api_V1_RankTerm()
      message.name = term.name
      message.value = term.value
      message.weight = term.weight
      return message
    }
  }
}

extension Reeve_Api_V1_RackFit {
  fileprivate init(_ funnel: Explanation.RackFunnel) {
    self.init()
    rack = funnel.rack
    connected = funnel.isConnected
    availableNodes = Int32(clamping: funnel.nodes)
    matchingNodes = Int32(clamping: funnel.matching)
    largeEnoughNodes = Int32(clamping: funnel.largeEnough)
    freeSlots = Int32(clamping: funnel.fitsNow)
    drainedNodes = Int32(clamping: funnel.drained)
    unhealthyNodes = Int32(clamping: funnel.unhealthy)
    failingNodes = Int32(clamping: funnel.failing)
    free = Reeve_Api_V1_Resources(funnel.free)
  }
}

extension Reeve_Api_V1_ExplanationCode {
  package init(_ code: Explanation.ReasonCode) {
    switch code {
    case .ended: self = .ended
    case .awaitsNode: self = .awaitsNode
    case .running: self = .running
    case .waitsAtRack: self = .waitsAtRack
    case .starting: self = .starting
    case .held: self = .held
    case .dependency: self = .dependency
    case .beginTime: self = .beginTime
    case .backOff: self = .backOff
    case .arrayLimit: self = .arrayLimit
    case .awaitsMachine: self = .awaitsMachine
    case .noRack: self = .noRack
    case .constraints: self = .constraints
    case .tooLarge: self = .tooLarge
    case .diskLow: self = .diskLow
    case .drained: self = .drained
    case .unhealthy: self = .unhealthy
    case .failing: self = .failing
    case .preempting: self = .preempting
    case .gathering: self = .gathering
    case .limit: self = .limit
    case .reserved: self = .reserved
    case .behindOthers: self = .behindOthers
    case .locatingData: self = .locatingData
    case .localityWait: self = .localityWait
    case .notYetConsidered: self = .notYetConsidered
    case .offered: self = .offered
    case .resources: self = .resources
    }
  }
}
