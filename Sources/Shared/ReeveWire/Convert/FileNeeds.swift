package import ReeveModel

extension Reeve_V1_FileNeeds {
  package init(_ needs: FileNeeds) {
    self.init()
    keptForMicros = needs.keptFor.microseconds
    unfinished = needs.unfinished.map(\.text)
    recent = needs.recent.map(\.text)
    inputs = needs.inputs.map(\.text)
    unknown = needs.unknown.map(\.text)
    severalUsers = needs.hasSeveralUsers
  }
}

extension FileNeeds {
  package init(wire: Reeve_V1_FileNeeds) throws(WireError) {
    self.init(
      keptFor: try TimeSpan("kept_for_micros", wire: wire.keptForMicros),
      unfinished: wire.unfinished.map { JobID($0) },
      recent: wire.recent.map { JobID($0) },
      inputs: wire.inputs.map { JobID($0) },
      unknown: wire.unknown.map { JobID($0) }
    )
    hasSeveralUsers = wire.severalUsers
  }
}
