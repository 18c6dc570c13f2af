package import ReeveModel

/// Settings of an agent.
package struct AgentSettings: Hashable, Sendable {
  /// The longest delay of a reported start. A short task then sends its start and end in one message.
  package var startsWait: TimeSpan
  /// The shortest interval between a report and the next one with only starts. Busy nodes then send few
  /// messages.
  package var startsInterval: TimeSpan
  /// The delay of all reports while enough launches wait on the node. The cores stay busy without the rack.
  package var batchInterval: TimeSpan
  /// A launch that has waited this long for free resources returns to the rack, because the running tasks are
  /// longer than expected.
  package var launchesWait: TimeSpan
  /// Launches wait until their inputs and images are on the node. Virtual nodes need neither.
  package var needsInputs: Bool
  /// Whether a launch fails without the values of other tasks. In a forecast, tasks set none.
  package var needsValues = true
  /// Whether inputs that no node has are searched in the object storage.
  package var searchesStorage: Bool
  /// Whether the master is asked for inputs that may be in shared directories.
  package var searchesDataSets = false
  /// The maximum size of fetched files in the store, in bytes.
  package var cacheBytes: Int64
  /// The maximum number of files that are fetched at the same time.
  package var fetchesMax: Int
  /// The longest wait of a launch for an input that no node has.
  package var dataWait: TimeSpan
  /// The interval between reports of data figures, if there is nothing else to send.
  package var dataFiguresInterval: TimeSpan
  /// The number of consecutive failures of a check that make the node unhealthy.
  package var healthFailures: Int
  /// The number of consecutive passes that make the node healthy again.
  package var healthPasses: Int
  package var drivers: DriverSettings
  /// The time by which tasks with a time limit must have ended. `nil`: the node never ends.
  package var workEnd: Instant?
  package var objectInputs: ObjectInputRule

  package init(
    startsWait: TimeSpan = .milliseconds(5),
    startsInterval: TimeSpan = .milliseconds(100),
    batchInterval: TimeSpan = .milliseconds(100),
    launchesWait: TimeSpan = .seconds(1),
    needsInputs: Bool = true,
    searchesStorage: Bool = false,
    cacheBytes: Int64 = defaultCacheBytes,
    fetchesMax: Int = 4,
    dataWait: TimeSpan = .seconds(30),
    dataFiguresInterval: TimeSpan = .seconds(1),
    healthFailures: Int = 2,
    healthPasses: Int = 2,
    drivers: DriverSettings = DriverSettings(),
    objectInputs: ObjectInputRule = ObjectInputRule()
  ) {
    self.startsWait = startsWait
    self.startsInterval = startsInterval
    self.batchInterval = batchInterval
    self.launchesWait = launchesWait
    self.needsInputs = needsInputs
    self.searchesStorage = searchesStorage
    self.cacheBytes = cacheBytes
    self.fetchesMax = fetchesMax
    self.dataWait = dataWait
    self.dataFiguresInterval = dataFiguresInterval
    self.healthFailures = healthFailures
    self.healthPasses = healthPasses
    self.drivers = drivers
    self.objectInputs = objectInputs
  }

  package static let defaultCacheBytes: Int64 = 10 << 30
}
