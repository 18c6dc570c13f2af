import ReeveModel

/// Why an attempt that had started was given up, according to the faults.
enum LossCause: String, CaseIterable {
  case machine = "the machine died"
  case shutdown = "its node was shut down"
  case cutOff = "its node was cut off or stopped for longer than a rack bears"
  case chain = "several faults kept its node from its rack for longer than a rack bears"
}

/// Judges losses. A node may be given up only if it was unreachable for the timeout of its rack.
struct Losses {
  private struct Span {
    var from: Int64
    var to: Int64
  }

  private static let second: Int64 = 1_000_000
  /// Time before a loss that faults must cover, in microseconds. A rack gives up a node after 10 s of
  /// silence.
  private static let silence = (from: 9_600_000 as Int64, to: 600_000 as Int64)
  private static let uncoveredMax: Int64 = 1_100_000
  /// Maximum time that one short fault can explain. It is shorter than the timeout of a rack.
  private static let shareMax = 8 * second

  private let log: FaultLog
  private var spans: [Int: (longOwn: [Span], all: [Span])] = [:]

  init(_ log: FaultLog) {
    self.log = log
    for node in 0..<Layout.nodes { spans[node] = spans(of: node) }
  }

  /// - Parameters:
  ///   - node: The node of the attempt.
  ///   - at: The time when the attempt was given up.
  ///   - start: The line of the history in which the attempt starts.
  ///   - end: The line in which the attempt ends, if it does.
  /// - Returns: `nil`: there was no reason to give it up.
  func cause(node: Int, at: Int64, start: Int, end: Int?) -> LossCause? {
    let died = log.entries.contains { entry in
      // A script can write its end just before the death, so that nothing sees its exit.
      entry.fault == .killMachine && entry.from < at && at < entry.from + 60 * Self.second
        && start < entry.lines && (end ?? .max) > entry.lines - 40
    }
    if died { return .machine }
    let isShutDown = log.entries.contains { entry in
      entry.fault == .shutDown(node) && entry.from < at && at < entry.from + 60 * Self.second
    }
    if isShutDown { return .shutdown }
    guard let (longOwn, all) = spans[node] else { return nil }
    if uncovered(longOwn, before: at) <= Self.uncoveredMax { return .cutOff }
    return uncovered(all, before: at) <= Self.uncoveredMax ? .chain : nil
  }

  private func spans(of node: Int) -> (longOwn: [Span], all: [Span]) {
    let rack = Layout.rack(of: node)
    var longOwn: [Span] = []
    var all: [Span] = []
    for entry in log.entries {
      guard let afterwards = recovery(entry.fault, node, rack) else { continue }
      if entry.to - entry.from >= Int64(Fault.long) * 1_000 {
        // Masters and racks that were paused themselves don't give up nodes.
        guard isOwn(entry.fault, node) else { continue }
        longOwn.append(Span(from: entry.from, to: entry.to + afterwards))
        all.append(Span(from: entry.from, to: entry.to + afterwards))
      } else {
        all.append(Span(from: entry.from, to: min(entry.to + afterwards, entry.from + Self.shareMax)))
      }
    }
    for (role, absences) in log.absences
    where role.isMaster || role.isEtcd || role == .rack(rack) || role == .node(node) {
      for absence in absences {
        let to = min(absence.to + 4 * Self.second, absence.from + Self.shareMax)
        all.append(Span(from: absence.from, to: to))
      }
    }
    return (longOwn, all)
  }

  private func isOwn(_ fault: Fault, _ node: Int) -> Bool {
    switch fault {
    case .pause(.node(node), _), .cut(.nodeToRack(node), _, _): true
    default: false
    }
  }

  /// How long a fault can keep the node from its rack after its end, because of retries and calls without an
  /// answer. `nil`: the fault doesn't concern the node.
  private func recovery(_ fault: Fault, _ node: Int, _ rack: Int) -> Int64? {
    switch fault {
    case .pause(.node(node), _), .pause(.rack(rack), _): 4 * Self.second
    case .pause(.master, _), .pause(.secondMaster, _): 7 * Self.second
    // The master's lease must end first.
    case .pause(.etcd, _), .cut(.masterToEtcd, _, _), .fill: 8 * Self.second
    case .cut(.nodeToRack(node), _, _), .cut(.nodeToMaster(node), _, _): 8 * Self.second
    case .cut(.rackToMaster(rack), _, _): 7 * Self.second
    default: nil
    }
  }

  private func uncovered(_ spans: [Span], before at: Int64) -> Int64 {
    var cursor = at - Self.silence.from
    let end = at - Self.silence.to
    var uncovered: Int64 = 0
    for span in spans.sorted(by: { $0.from < $1.from }) where span.to > cursor && cursor < end {
      if span.from > cursor { uncovered += min(span.from, end) - cursor }
      cursor = max(cursor, span.to)
    }
    return uncovered + max(0, end - cursor)
  }
}
