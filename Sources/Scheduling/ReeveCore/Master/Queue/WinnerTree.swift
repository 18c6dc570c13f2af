import ReeveModel

/// Winner tree (tournament tree) that finds the smallest of many positions.
///
/// Each change costs O(log players). Source: D. Knuth, "The Art
/// of Computer Programming" 3, 5.4.1.
struct WinnerTree: Sendable {
  /// Position of each player. `.last`: the player takes no part.
  private var positions: [QueuePosition] = []
  /// Winner of each match. Match 1 is the final, and match `i` is between the winners of `2i` and `2i + 1`.
  ///
  /// Matches from `positions.count` on have a single player and aren't stored.
  private var winners: [Int32] = []

  /// Index of a match.
  typealias Match = Int
  static let final: Match = 1

  /// Position of a player. `nil`: the player takes no part.
  subscript(player: Int) -> QueuePosition? {
    get { player < positions.count && positions[player] != .last ? positions[player] : nil }
    set {
      if player >= positions.count { grow(to: player + 1) }
      positions[player] = newValue ?? .last
      var match = (player + positions.count) / 2
      while match >= Self.final {
        play(match)
        match /= 2
      }
    }
  }

  /// Player with the smallest position. `nil`: no player takes part.
  var winner: Int? {
    guard !positions.isEmpty else { return nil }
    let player = finalist(of: Self.final)
    return positions[player] == .last ? nil : player
  }

  /// The second smallest position. It has lost against the winner.
  var runnerUp: QueuePosition? {
    guard let winner else { return nil }
    var match = winner + positions.count
    var earliest = QueuePosition.last
    while match > Self.final {
      earliest = min(earliest, positions[finalist(of: match ^ 1)])
      match /= 2
    }
    return earliest == .last ? nil : earliest
  }

  private func finalist(of match: Match) -> Int {
    match >= positions.count ? match - positions.count : Int(winners[match])
  }

  private mutating func play(_ match: Match) {
    let a = finalist(of: 2 * match)
    let b = finalist(of: 2 * match + 1)
    winners[match] = Int32(positions[b] < positions[a] ? b : a)
  }

  /// Makes space for `count` players. The size is a power of two and at least two.
  private mutating func grow(to count: Int) {
    var room = max(2, positions.count)
    while room < count { room *= 2 }
    positions += repeatElement(.last, count: room - positions.count)
    winners = Array(repeating: 0, count: room)
    for match in (Self.final..<room).reversed() { play(match) }
  }
}
