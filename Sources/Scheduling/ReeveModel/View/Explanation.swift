/// Explains the state of a task, from the data that the allocator uses.
package struct Explanation: Hashable, Sendable {
  /// Why a task isn't running. The first code that applies is the answer. Codes are part of the API.
  package enum ReasonCode: String, Sendable, CaseIterable {
    /// The task has ended. `task.reason` has the cause.
    case ended
    /// The task's node is lost, and the task waits for it because of `onNodeLoss`.
    case awaitsNode = "awaits-node"
    case running
    /// The task is in the backlog of a rack.
    case waitsAtRack = "waits-at-rack"
    /// A rack is starting the task.
    case starting
    case held
    /// The conditions of some dependencies aren't met yet.
    case dependency
    /// The begin time of the task hasn't come yet.
    case beginTime = "begin-time"
    /// The task failed and will be retried after a delay.
    case backOff = "back-off"
    /// The array has reached its limit of tasks at the same time.
    case arrayLimit = "array-limit"
    /// No node can run the task, but a machine of a pool could.
    case awaitsMachine = "awaits-machine"
    /// No rack can accept tasks.
    case noRack = "no-rack"
    /// No node that is up meets the constraints.
    case constraints
    /// No node is large enough, even when it is empty.
    case tooLarge = "too-large"
    /// The master's disk is nearly full, so no tasks are started.
    case diskLow = "disk-low"
    /// All suitable nodes are drained.
    case drained
    /// All suitable nodes are unhealthy, as reported by their agents.
    case unhealthy
    /// Tasks fail on all suitable nodes and not elsewhere. These nodes get one task at a time.
    case failing
    /// The task is next, and attempts of lower priority are being preempted for it.
    case preempting
    /// The task is next, and its reserved node still has to become free.
    case gathering
    /// The role or the user has reached a limit.
    case limit
    /// The resources are reserved for a larger task or for a framework.
    case reserved
    /// Other tasks come first and take the free resources.
    case behindOthers = "behind-others"
    /// The task is next, and racks are being asked how much of its input they have.
    case locatingData = "locating-data"
    /// The nodes with the task's inputs are busy, and it waits for them for a short time.
    case localityWait = "locality-wait"
    /// The task became ready a moment ago.
    case notYetConsidered = "not-yet-considered"
    /// The task is next, but the free resources are offered to frameworks.
    case offered
    /// The task is next, but no node has enough free resources.
    case resources
  }

  package var task: TaskView
  package var code: ReasonCode
  /// The explanation in a sentence for users.
  package var sentence: String
  /// Number of tasks before it in the queue. 0 if it isn't queued.
  package var ahead: Int
  /// The terms of its rank in the queue. Empty if it isn't queued.
  package var terms: [PriorityPart]
  /// The task that it inherits its priority from. `nil`: the priority is its own.
  package var prioritySource: TaskView.PrioritySource?
  /// Number of suitable nodes per rack, after each step of the check.
  package var racks: [RackFunnel]
  /// The first few dependencies that aren't met.
  package var waitsFor: [Ancestor]
  /// Number of all dependencies that aren't met.
  package var waitsForCount: Int

  package struct PriorityPart: Hashable, Sendable {
    package var name: String
    package var value: Double
    package var weight: Double

    package init(name: String, value: Double, weight: Double) {
      self.name = name
      self.value = value
      self.weight = weight
    }

    package var points: Double { value * weight }
  }

  package struct RackFunnel: Hashable, Sendable {
    package var rack: String
    package var isConnected: Bool
    /// Nodes that are up, healthy and not drained.
    package var nodes: Int
    /// Drained nodes that are up, meet the constraints and would fit the task when empty.
    package var drained: Int
    /// Unhealthy nodes that are up, meet the constraints and would fit the task when empty.
    package var unhealthy: Int
    /// Nodes in `largeEnough` on which tasks fail that don't fail elsewhere.
    package var failing: Int
    /// Nodes in `nodes` that meet the constraints.
    package var matching: Int
    /// Nodes in `matching` that would fit the task when empty.
    package var largeEnough: Int
    /// Number of such tasks that could start now.
    package var fitsNow: Int
    /// Sum over all nodes of the rack.
    package var free: Resources

    package init(
      rack: String,
      isConnected: Bool,
      nodes: Int,
      drained: Int = 0,
      unhealthy: Int = 0,
      failing: Int = 0,
      matching: Int,
      largeEnough: Int,
      fitsNow: Int,
      free: Resources
    ) {
      self.rack = rack
      self.isConnected = isConnected
      self.nodes = nodes
      self.drained = drained
      self.unhealthy = unhealthy
      self.failing = failing
      self.matching = matching
      self.largeEnough = largeEnough
      self.fitsNow = fitsNow
      self.free = free
    }
  }

  package struct Ancestor: Hashable, Sendable {
    package var job: JobID
    /// Empty: the whole job, which is still open.
    package var task: String
    package var state: TaskState

    package init(job: JobID, task: String, state: TaskState) {
      self.job = job
      self.task = task
      self.state = state
    }

    /// The dependency in the format of a selector.
    package var selector: String { task.isEmpty ? job.text : "\(job)/\(task)" }
    /// The state for display.
    package var shown: String { task.isEmpty ? "open" : state.shown }
  }

  package init(task: TaskView, code: ReasonCode, sentence: String) {
    self.task = task
    self.code = code
    self.sentence = sentence
    ahead = 0
    terms = []
    prioritySource = nil
    racks = []
    waitsFor = []
    waitsForCount = 0
  }
}
