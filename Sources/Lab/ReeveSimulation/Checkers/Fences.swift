import ReeveCore
import ReeveModel

/// Checks that generations only grow, and that no node obeys a lower one than before.
///
/// A node never obeys a generation that isn't durable, and starts no attempt under an older one. Its
/// registration contains the highest generation that it has obeyed.
struct Fences: Checker {
  static let invariant = "the older generation is never obeyed again"
  private var obeyedGenerations: [Int: Generation] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.rackGranted(let grant)):
      return grant.generation > ledger.highestGeneration
        ? [] : ["generation \(grant.generation) follows \(ledger.highestGeneration)"]
    case .obeyed(let agent, let generation):
      let previousGeneration = obeyedGenerations[agent] ?? .none
      obeyedGenerations[agent] = generation
      if generation > ledger.highestGeneration { return ["node \(agent) obeys \(generation), not durable"] }
      return generation >= previousGeneration
        ? [] : ["node \(agent) obeys \(generation) after \(previousGeneration)"]
    // Racks rely on this number. If it were too low, they could launch attempts again that have ended.
    case .stated(let agent, let registration):
      let highest = obeyedGenerations[agent] ?? .none
      return registration.obeyed == highest
        ? [] : ["node \(agent) states \(registration.obeyed), and has obeyed \(highest)"]
    case .spawned(let agent, let spawn, let generation, _, _):
      let highest = obeyedGenerations[agent] ?? .none
      return generation >= highest
        ? [] : ["node \(agent) starts \(spawn.attempt) under \(generation), and has obeyed \(highest)"]
    case .nodeDied(let agent, wiped: true): obeyedGenerations[agent] = nil
    default: break
    }
    return []
  }
}
