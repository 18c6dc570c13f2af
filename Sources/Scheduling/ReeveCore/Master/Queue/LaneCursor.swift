import HeapModule
import ReeveModel

/// Iterates over the lanes of a queue, sorted by their first tasks. Each step computes only the next lane.
struct LaneCursor {
  private let queues: [UserQueue]
  private let fronts: WinnerTree
  /// Matches that contain the remaining players. They don't overlap.
  private var open = Heap<Group>()

  /// Match in the tree of users, or in the tree of one queue's lanes. `queue` is `nil` for the tree of users.
  private struct Group: Comparable {
    var first: QueuePosition
    var queue: Int?
    var match: WinnerTree.Match
    static func < (a: Group, b: Group) -> Bool { a.first < b.first }
    static func == (a: Group, b: Group) -> Bool { a.first == b.first }
  }

  init(fronts: WinnerTree, queues: [UserQueue]) {
    (self.fronts, self.queues) = (fronts, queues)
    if let winner = fronts.winner, let place = fronts[winner] {
      open.insert(Group(first: place, queue: nil, match: WinnerTree.final))
    }
  }

  mutating func next() -> ReadyQueue.LanePlace? {
    while let group = open.popMin() {
      let tournament = group.queue.map { queues[$0].fronts } ?? fronts
      guard let winner = tournament.winner(of: group.match) else { continue }
      let offset = group.queue.map { queues[$0].offset } ?? 0
      tournament.forEachRival(ofWinnerOf: group.match) { match, place in
        open.insert(Group(first: place.moved(by: offset), queue: group.queue, match: match))
      }
      if let queue = group.queue { return ReadyQueue.LanePlace(queue: queue, lane: winner) }
      open.insert(Group(first: group.first, queue: winner, match: WinnerTree.final))
    }
    return nil
  }
}
