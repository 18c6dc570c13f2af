import ReeveModel

// Distribution of racks over the processes that could schedule them.
extension MasterCore {
  /// Moves racks between processes until each serves about as many.
  ///
  /// A new process takes racks from the one that serves most, each after all racks have registered again.
  /// Running tasks continue.
  mutating func balanceRacks(at now: Now, into effects: inout [MasterEffect]) {
    guard cluster.racks.mayBeUneven, !cluster.racks.standbys.isEmpty, areRacksWhole else { return }
    guard let (rack, address) = nextBalance, let standby = cluster.racks.takeStandby(at: address) else {
      cluster.racks.mayBeUneven = false
      return
    }
    serve(cluster.state.registry[rack].name, standby.hello, on: standby.session, at: now, into: &effects)
  }

  /// Whether each rack in use has a rack scheduler that has registered.
  private var areRacksWhole: Bool {
    cluster.state.registry.rackList.allSatisfy {
      !cluster.state.registry[$0].isInUse || cluster.racks[$0].isSynchronized
    }
  }

  /// The next rack to move, and the address of its new process.
  ///
  /// The rack with the fewest running tasks moves from the process with most racks to the one with fewest.
  /// Racks that a process claims by name, or that a user has moved, stay.
  private var nextBalance: (RackNumber, String)? {
    let loads = cluster.racks.rackCountsByAddress
    let standbyAddresses = Set(cluster.racks.standbys.map(\.hello.address))
    let movableRacks = cluster.state.registry.rackList.filter {
      cluster.racks[$0].session != nil && !cluster.racks[$0].isOwn
        && !cluster.state.registry[$0].isSetByOperator
    }
    // Addresses break ties, so that the choice is deterministic.
    guard
      let lightestLoad = loads.filter({ standbyAddresses.contains($0.key) }).min(by: {
        ($0.value, $0.key) < ($1.value, $1.key)
      }
      ),
      let busiestAddress = Set(movableRacks.map { cluster.racks[$0].address }).max(by: {
        (loads[$0] ?? 0, $0) < (loads[$1] ?? 0, $1)
      }),
      (loads[busiestAddress] ?? 0) - lightestLoad.value >= 2
    else { return nil }
    let rack = movableRacks.filter { cluster.racks[$0].address == busiestAddress }
      .min { (cluster.state.registry[$0].runningCount, $0) < (cluster.state.registry[$1].runningCount, $1) }
    return rack.map { ($0, lightestLoad.key) }
  }

  /// Moves a rack if more nodes have reached only another rack scheduler than are connected to its own.
  ///
  /// A minority can't move it back, and balancing leaves it there.
  mutating func noteUnreachable(
    _ address: String,
    from name: String,
    reached: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard let node = cluster.state.registry.node(named: name) else { return }
    let rack = cluster.state.registry[node].rack
    guard cluster.racks[rack].address == address, cluster.racks.alternatives(for: rack).contains(reached)
    else { return }
    cluster.racks[rack].unreachableFrom[node] = now.boot
    let row = cluster.racks[rack]
    let cutOffCount = row.unreachableFrom.count {
      now.boot - $0.value < Self.complaintLifetime && row.nodes[$0.key]?.state != .up
    }
    guard row.isSynchronized, cutOffCount > row.nodes.values.count(where: { $0.state == .up }),
      let standby = cluster.racks.takeStandby(at: reached)
    else { return }
    let rackName = cluster.state.registry[rack].name
    serve(rackName, standby.hello, on: standby.session, byOrder: true, at: now, into: &effects)
  }

  /// A node that is still cut off repeats its report within this time.
  private static let complaintLifetime = TimeSpan.seconds(30)

  /// Moves a rack to the process at an address.
  /// - Returns: 1, or 0 if the rack is there already.
  mutating func moveRack(
    _ name: String,
    to address: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    guard let rack = cluster.state.registry.rack(named: name) else {
      throw Refusal(
        .notFound,
        field: "rack",
        "rack \(name.quoted) not found",
        hint: "list all racks with `reeve racks`"
      )
    }
    guard !cluster.racks[rack].isOwn || cluster.racks[rack].session == nil else {
      throw Refusal(
        .conflict,
        field: "rack",
        "rack \(name.quoted) is bound by name to the rack scheduler at \(cluster.racks[rack].address)",
        hint: "stop that process, or start it without the name"
      )
    }
    if cluster.racks[rack].session != nil, cluster.racks[rack].address == address { return 0 }
    guard let standby = cluster.racks.takeStandby(at: address) else {
      let standbyList = Set(cluster.racks.standbys.map(\.hello.address)).sorted().joined(separator: ", ")
      throw Refusal(
        .notFound,
        field: "address",
        "no free rack scheduler found at \(address.quoted)",
        hint: standbyList.isEmpty ? "start one with `reeve rack`" : "use one of: \(standbyList)"
      )
    }
    serve(name, standby.hello, on: standby.session, byOrder: true, at: now, into: &effects)
    return 1
  }
}
