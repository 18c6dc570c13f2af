package import ReeveModel

/// Settings of a rack scheduler.
package struct RackSettings: Hashable, Sendable {
  /// Silence after which a node is suspect and gets no launches.
  package var nodeSuspectAfter: TimeSpan
  /// Longest wait for the nodes' registrations before the rack registers with the master.
  package var registrationWait: TimeSpan
  /// Minimum time between two offers if there is nothing else to report.
  package var offerInterval: TimeSpan
  /// Time between two reports of the nodes' usage and free resources. A few changes may leave earlier.
  package var figuresInterval: TimeSpan
  /// Pause for a node that has refused a launch, because it knows something that the rack doesn't.
  package var refusalPause: TimeSpan
  /// Delay of a turn after which this process counts as suspended.
  package var lateTurn: TimeSpan

  /// Longest delay of starts and ends, so that several share a report.
  ///
  /// They are delayed only while there is a backlog, because it fills free slots without the master.
  package var batchInterval: TimeSpan
  /// Longest delay of acknowledgements, so that they share a message with other commands.
  package var acknowledgeWithin: TimeSpan
  package var locality: LocalityPolicy
  /// Longest time that a launch waits for a node with its data.
  package var localityWait: TimeSpan
  /// First pause of a node on which tasks fail that succeed elsewhere. Each further pause is twice as long,
  /// up to `trialAfterMax`.
  package var trialAfter: TimeSpan
  package var trialAfterMax: TimeSpan
  /// Time after which a trial counts as passed, even if its task still runs.
  package var trialPasses: TimeSpan

  package init(
    nodeSuspectAfter: TimeSpan = .seconds(3),
    registrationWait: TimeSpan = .seconds(10),
    offerInterval: TimeSpan = .milliseconds(5),
    figuresInterval: TimeSpan = .milliseconds(200),
    refusalPause: TimeSpan = .milliseconds(100),
    lateTurn: TimeSpan = .seconds(2),
    batchInterval: TimeSpan = .milliseconds(10),
    acknowledgeWithin: TimeSpan = .milliseconds(250),
    locality: LocalityPolicy = .prefer,
    localityWait: TimeSpan = .seconds(3),
    trialAfter: TimeSpan = .seconds(10),
    trialAfterMax: TimeSpan = .seconds(120),
    trialPasses: TimeSpan = .seconds(60)
  ) {
    self.nodeSuspectAfter = nodeSuspectAfter
    self.registrationWait = registrationWait
    self.offerInterval = offerInterval
    self.figuresInterval = figuresInterval
    self.refusalPause = refusalPause
    self.lateTurn = lateTurn
    self.batchInterval = batchInterval
    self.acknowledgeWithin = acknowledgeWithin
    self.locality = locality
    self.localityWait = localityWait
    self.trialAfter = trialAfter
    self.trialAfterMax = trialAfterMax
    self.trialPasses = trialPasses
  }
}
