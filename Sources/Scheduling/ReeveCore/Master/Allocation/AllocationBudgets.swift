package import ReeveModel

/// The sizes that bound the work of the allocator. Each can change a decision once it is reached.
///
/// A core has no clock for its own work, so it counts steps. A step examines one lane, node or account, and takes a
/// few microseconds. The simulator draws tiny values, so that a few nodes reach each bound.
package struct AllocationBudgets: Sendable {
  /// The steps after which a round yields to events and queries.
  package var stepsPerRound = 6_000
  /// The pause that each step costs, so that planning takes a few percent of the time.
  package var pausePerStep = TimeSpan.microseconds(80)
  /// The pauses that planning may put off, so that it is exact unless events follow each other closely.
  package var planningBurst = TimeSpan.seconds(10)
  /// The steps of a slice that cost no pause. A short round would take as long.
  package var freeSteps = 64
  /// The steps of a pass for choosing the nodes of claims. Each queue and each framework has an equal part.
  package var searchStepsMax = 100_000
  /// The steps that a short round spends in vain on one queue. Its other lanes wait for a later round.
  package var vainStepsMax = 128
  /// A sample has this many nodes, and two more for each wanted one.
  package var sampleSizeMin = 100
  /// The number of shapes that get room for GPUs. Each costs a pass over the nodes with idle GPUs.
  package var gpuShapesMax = 32
  /// Each planning pass examines this many lanes with GPUs, but a few of each queue.
  package var gpuLanesMax = 256
  package var gpuLanesPerQueueMin = 4
  /// The number of tasks of a lane that preempt others at the same time.
  package var preemptorsMax = 64
  /// The number of requests that may wait for a reclaim. Each round serves them.
  package var reclaimersMax = 128
  /// The number of tasks for which resources are reclaimed at a time.
  package var reclaimedMax = 16
  /// The number of tasks of a request whose victims are predicted. Each costs a search of a rack.
  package var announcedMax = 256

  package init() {}
}
