import ReeveModel

/// Winner tree (tournament tree) that finds the smallest of many positions.
///
/// Each change costs O(log players). The other positions can be visited in order. Source: D. Knuth, "The Art
/// of Computer Programming" 3, 5.4.1.
struct WinnerTree: Sendable {
  /// Position of each player. `.last`: the player takes no part.
  private var places: [QueuePosition] = []
  /// Winner of each match. Match 1 is the final, and match `i` is between the winners of `2i` and `2i + 1`.
  ///
  /// Matches from `places.count` on have a single player and aren't stored.
  private var winners: [Int32] = []

  /// Index of a match.
  typealias Match = Int
  static let final: Match = 1

  /// Position of a player. `nil`: the player takes no part.
  subscript(player: Int) -> QueuePosition? {
    get { player < places.count && places[player] != .last ? places[player] : nil }
    set {
      if player >= places.count { grow(to: player + 1) }
      places[player] = newValue ?? .last
      var match = (player + places.count) / 2
      while match >= Self.final {
        play(match)
        match /= 2
      }
    }
  }

  /// Player with the smallest position. `nil`: no player takes part.
  var winner: Int? { winner(of: Self.final) }

  func winner(of match: Match) -> Int? {
    guard !places.isEmpty else { return nil }
    let player = finalist(of: match)
    return places[player] == .last ? nil : player
  }

  /// Calls `body` with matches that together contain all players except the winner.
  ///
  /// Only players of `match` count. The position is that of each match's own winner.
  func forEachRival(ofWinnerOf match: Match, _ body: (Match, QueuePosition) -> Void) {
    guard let winner = winner(of: match) else { return }
    var own = winner + places.count
    while own > match {
      let rival = own ^ 1
      let place = places[finalist(of: rival)]
      if place != .last { body(rival, place) }
      own /= 2
    }
  }

  /// The second smallest position.
  var runnerUp: QueuePosition? {
    var least: QueuePosition?
    forEachRival(ofWinnerOf: Self.final) { least = min(least ?? $1, $1) }
    return least
  }

  private func finalist(of match: Match) -> Int {
    match >= places.count ? match - places.count : Int(winners[match])
  }

  private mutating func play(_ match: Match) {
    let (a, b) = (finalist(of: 2 * match), finalist(of: 2 * match + 1))
    winners[match] = Int32(places[b] < places[a] ? b : a)
  }

  /// Makes space for `count` players. The size is a power of two and at least two.
  private mutating func grow(to count: Int) {
    var room = max(2, places.count)
    while room < count { room *= 2 }
    places += repeatElement(.last, count: room - places.count)
    winners = Array(repeating: 0, count: room)
    for match in (Self.final..<room).reversed() { play(match) }
  }
}
