package import ReeveModel

/// The sizes that bound the work of the allocator. Each can change a decision once it is reached.
///
/// The simulator draws tiny values, so that a few nodes follow the rules of a large cluster.
package struct AllocationBudgets: Sendable {
  /// Rounds are paced on more nodes than this. Smaller clusters have too few events to gain from that.
  package var unpacedNodesMax = 100
  /// The size of the pacer's bucket.
  package var burstPrice = TimeSpan.milliseconds(500)
  /// Cheaper rounds are free, so that a few large jobs never wait.
  package var roundPriceMin = TimeSpan.milliseconds(2)
  /// The price of the work after which events and queries get a turn.
  package var turnMicrosMax = 40_000
  /// The number of lanes that each round may pass over. Deeper rounds leave a pause in proportion to their
  /// depth, so that many blocked shapes take only a part of the master's time.
  package var shallowDepth = 128
  package var pausePerLane = TimeSpan.microseconds(10)
  /// A busy master examines each lane at least once in this many complete rounds.
  package var skipPeriod = 16
  /// A busy master packs tasks onto the best of this many nodes, so that larger clusters cost no more.
  package var scoredNodesMax = 1_024
  /// A round that has examined this many attempts has taken several milliseconds, and continues with samples.
  package var thoroughAttemptsMax = 10_000
  /// A sample has this many nodes, and two more for each wanted one.
  package var sampleSizeMin = 16
  /// The number of examined nodes after which further claims and preemptions wait for the next round.
  package var outlooksMax = 2_000
  /// The numbers of plans that a round may make, and revise. Each examines all suitable nodes.
  package var plansMax = 16
  package var revisionsMax = 16
  /// The number of shapes that get room for GPUs. Each costs a pass over the nodes with idle GPUs.
  package var gpuShapesMax = 32
  /// Each round examines this many lanes with GPUs, but a few of each queue.
  package var gpuLanesMax = 256
  package var gpuLanesPerQueueMin = 4
  /// The number of tasks of a lane that preempt others at the same time.
  package var preemptorsMax = 64
  /// The number of tasks for which resources are reclaimed at a time.
  package var reclaimedMax = 16
  /// The number of tasks of a request whose victims are predicted. Each costs a search of a rack.
  package var announcedMax = 256

  package init() {}
}
