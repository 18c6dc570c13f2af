package import ReeveModel

/// Commands for each node, which are collected during a turn and sent as one message.
///
/// If there are too many launches for one message, the caller sends several. The queue also knows which
/// templates each node's session has carried.
package struct NodeCommandQueue: Sendable {
  private var commands: [NodeCommands] = []
  /// Whether each node has commands. A separate array, because every turn checks it for all nodes.
  private var hasCommands: [Bool] = []
  /// Templates that each node's session has carried, with one bit per template.
  private var sentTemplates: [[UInt64]] = []
  /// Deadlines of delayed acknowledgements, by node index.
  private var acknowledgementDeadlines: [Instant?] = []
  /// The promises that each node's session has carried last, by node index.
  private var sentPromises: [Int: [PromisedMemory]] = [:]
  /// Number of acknowledgements that are sent without delay.
  private static let acknowledgementsMax = 512

  package init() {}

  /// Discards the commands and templates of a node when its session ends or a new one begins.
  package mutating func reset(_ node: Int) {
    while commands.count <= node {
      commands.append(NodeCommands())
      hasCommands.append(false)
      sentTemplates.append([])
      acknowledgementDeadlines.append(nil)
    }
    commands[node] = NodeCommands()
    hasCommands[node] = false
    sentTemplates[node] = []
    sentPromises[node] = nil
    acknowledgementDeadlines[node] = nil
  }

  package var nextDeadline: Instant? { acknowledgementDeadlines.lazy.compactMap(\.self).min() }

  package mutating func kill(_ command: KillCommand, on node: Int) {
    commands[node].kills.append(command)
    hasCommands[node] = true
  }

  package mutating func recall(_ attempt: AttemptID, on node: Int) {
    commands[node].recalled.append(attempt)
    hasCommands[node] = true
  }

  package mutating func acknowledge(_ attempt: AttemptID, on node: Int) {
    commands[node].acknowledged.append(attempt)
    hasCommands[node] = true
  }

  package mutating func acknowledge(powerCut epoch: WriteEpoch, on node: Int) {
    commands[node].recordedPowerCut = epoch
    hasCommands[node] = true
  }

  mutating func confirmDrain(on node: Int) {
    commands[node].confirmsDrain = true
    hasCommands[node] = true
  }

  mutating func excuse(_ task: TaskNumber, on node: Int) {
    commands[node].excusedTask = task
    hasCommands[node] = true
  }

  /// Adds a message for a task. If too many are waiting, the message is dropped.
  package mutating func send(_ message: TaskMessage, on node: Int) {
    if commands[node].messages.add(message) { hasCommands[node] = true }
  }

  mutating func send(_ signal: AttemptSignal, on node: Int) {
    commands[node].signals.append(signal)
    hasCommands[node] = true
  }

  mutating func send(windows: [Range<WallTime>], on node: Int) {
    commands[node].windows = windows
    hasCommands[node] = true
  }

  /// Replaces the promises of all nodes. Only changes are sent.
  mutating func send(promises: [Int: [PromisedMemory]]) {
    guard promises != sentPromises else { return }
    for node in commands.indices where promises[node] != sentPromises[node] {
      commands[node].promisedMemory = promises[node] ?? []
      hasCommands[node] = true
    }
    sentPromises = promises
  }

  package mutating func locate(_ location: DataLocation, for node: Int) {
    commands[node].data.located.append(location)
    hasCommands[node] = true
  }

  package mutating func supersede(_ name: DataName, on node: Int) {
    commands[node].data.superseded.append(name)
    hasCommands[node] = true
  }

  mutating func bind(_ name: DataName, on node: Int) {
    commands[node].data.bound.append(name)
    hasCommands[node] = true
  }

  /// Adds a launch, and its template if the node's session hasn't carried it yet.
  package mutating func launch(
    _ payload: RackAttempts.PayloadRef,
    from payloads: inout LaunchPayloads,
    sharing templates: TemplateTable,
    on node: Int
  ) {
    if carry(payload.template, on: node) {
      commands[node].launches.carry(templates[payload.template])
    }
    payloads.copy(payload.line, of: payload.batchIndex, into: &commands[node].launches)
    hasCommands[node] = true
  }

  /// Whether the commands must be sent before more launches are added.
  package func isFull(_ node: Int) -> Bool { commands[node].launches.isFull }

  /// Marks a template number as reused. Each session must then carry the new template.
  package mutating func redefine(_ template: TemplateNumber) {
    let word = template.index / 64
    let bit = UInt64(1) << UInt64(template.index % 64)
    for node in sentTemplates.indices where word < sentTemplates[node].count {
      sentTemplates[node][word] &= ~bit
    }
  }

  /// Removes the commands for a node, which the caller must send. `nil`: nothing to send now.
  ///
  /// Acknowledgements wait up to `acknowledgeWithin` for other commands, because a message costs more than
  /// its content.
  package mutating func takeCommands(_ node: Int, at now: Instant, acknowledgeWithin: TimeSpan)
    -> NodeCommands?
  {
    guard node < commands.count, hasCommands[node] else { return nil }
    if commands[node].launches.isEmpty, commands[node].kills.isEmpty, commands[node].messages.isEmpty,
      commands[node].data.isEmpty, commands[node].recalled.isEmpty, commands[node].recordedPowerCut == .none,
      commands[node].signals.isEmpty, commands[node].windows == nil, !commands[node].confirmsDrain,
      commands[node].excusedTask == nil, commands[node].promisedMemory == nil,
      commands[node].acknowledged.count < Self.acknowledgementsMax
    {
      let last = acknowledgementDeadlines[node] ?? now + acknowledgeWithin
      acknowledgementDeadlines[node] = last
      guard now >= last else { return nil }
    }
    acknowledgementDeadlines[node] = nil
    hasCommands[node] = false
    var takenCommands = NodeCommands()
    swap(&takenCommands, &commands[node])
    return takenCommands
  }

  /// Notes that a node's session carries a template.
  /// - Returns: `false` if the session has already carried it.
  private mutating func carry(_ template: TemplateNumber, on node: Int) -> Bool {
    let word = template.index / 64
    let bit = UInt64(1) << UInt64(template.index % 64)
    while sentTemplates[node].count <= word { sentTemplates[node].append(0) }
    guard sentTemplates[node][word] & bit == 0 else { return false }
    sentTemplates[node][word] |= bit
    return true
  }
}
