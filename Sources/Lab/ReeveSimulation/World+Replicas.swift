import ReeveCore
import ReeveModel

/// Masters with their own disks and archives, as with etcd. `World.master` is the process of their leader.
struct Replicas: Sendable {
  struct Replica: Sendable {
    let address: String
    var archive: [JobNumber: ArchiveRow] = [:]
    var faults: MasterFaults = []
    var followed = Disk.Snapshot(position: 0, state: ClusterState())
    var isAway = false

    var candidate: Election.Candidate {
      .init(address: address, faults: faults, position: UInt64(followed.position))
    }
  }

  static let invariant = "all masters answer alike"

  /// The first one never loses a job, because only an operator could end a loss on all masters.
  var all = ["a", "b", "c"].map { Replica(address: $0) }
  var leader = 1
  var successor = ""
  var election = Election()
  var random: Generator

  var present: [Election.Candidate] { all.filter { !$0.isAway }.map(\.candidate) }
}

extension World {
  /// The time after the last fault of a replica within which a healthy master must lead.
  private static let repairTime = TimeSpan.seconds(10)

  /// Chooses the replica whose process starts as the leader.
  mutating func electReplica() {
    guard var group = replicas.take() else { return }
    for i in group.all.indices { follow(i, in: &group) }
    let winners = group.all.indices.filter {
      !group.all[$0].isAway
        && Election.campaigns(
          group.all[$0].candidate,
          among: group.present,
          successor: group.successor,
          isLate: false
        )
    }
    group.leader = group.random.pick(winners)
    group.successor = ""
    group.election = Election()
    if group.all[group.leader].faults.contains(.disk) {
      post(.masterEvent(.diskChanged(isLow: true)), to: .master)
    }
    replicas = group
  }

  /// Lets the replicas fail, follow the journal and repair themselves. The leader may then hand over.
  mutating func stepReplicas() {
    guard var group = replicas.take() else { return }
    let isLast = now > faults.healsAt + Self.repairTime
    if !isLast { queue.schedule(.replicaStep, at: now + .milliseconds(500)) }
    let isLeading = master.lifecycle.isUp && master.lifecycle.stoppedUntil == nil
    for i in group.all.indices {
      impair(i, in: &group)
      follow(i, in: &group)
    }
    let leader = group.all[group.leader]
    for i in group.all.indices where !group.all[i].isAway {
      if isLeading, group.all[i].faults == .archive, !leader.faults.contains(.archive),
        group.random.chance(0.3)
      {
        group.all[i].archive = leader.archive
        group.all[i].faults = []
      }
      compareArchive(of: group.all[i])
    }
    if isLast, !leader.faults.isEmpty {
      reportViolation(
        "a healthy master leads",
        "master \(leader.address) has the faults \(leader.faults.names)"
      )
    }
    let successor =
      isLeading ? group.election.successor(of: leader.candidate, among: group.present, at: now) : nil
    group.successor = successor ?? group.successor
    replicas = group
    guard successor != nil else { return }
    invariants.tally[.handOvers] += 1
    stopMaster()
    queue.schedule(.restart(.master), at: now + .milliseconds(100))
  }

  private mutating func impair(_ i: Int, in group: inout Replicas) {
    let hasFaults = now < faults.healsAt
    let wasFull = group.all[i].faults.contains(.disk)
    func lasts(_ isPresent: Bool, beginning chance: Double) -> Bool {
      hasFaults && group.random.chance(isPresent ? 0.96 : chance)
    }
    let isFull = lasts(wasFull, beginning: 0.005)
    let isAway = lasts(group.all[i].isAway, beginning: 0.03)
    group.all[i].isAway = isAway && i != group.leader
    if isFull != wasFull {
      group.all[i].faults.formSymmetricDifference(.disk)
      if i == group.leader, master.lifecycle.isUp {
        if isFull { invariants.tally[.leaderDiskFull] += 1 }
        post(.masterEvent(.diskChanged(isLow: isFull)), to: .master)
      }
    }
    guard i > 0, !group.all[i].archive.isEmpty, lasts(false, beginning: 0.02) else { return }
    // The salvage loses the job with the flipped bit.
    let job = group.random.pick(group.all[i].archive.keys.sorted())
    group.all[i].archive[job] = nil
    if !isPlanted(.hidesArchiveDamage) { group.all[i].faults.insert(.archive) }
    invariants.tally[.archiveDamaged] += 1
  }

  private mutating func follow(_ i: Int, in group: inout Replicas) {
    guard !group.all[i].isAway else { return }
    let snapshots = master.disk.snapshots
    if i > 0, i != group.leader, snapshots.count == 2, group.all[i].followed.position < snapshots[0].position
    {
      group.all[i].followed = snapshots[1]
      invariants.tally[.returnedAfterTrim] += 1
      if !isPlanted(.trustsOutdatedArchive) {
        group.all[i].archive = [:]
        group.all[i].faults = group.all[i].faults.union(.archive)
      }
    }
    for entry in master.disk.durable.dropFirst(group.all[i].followed.position) {
      if case .jobsArchived(let heads) = entry, i != group.leader {
        for head in heads { group.all[i].archive.store(group.all[i].followed.state.archiveRow(of: head)) }
      }
      group.all[i].followed.state.apply(entry)
    }
    group.all[i].followed.position = master.disk.durable.count
  }

  /// Compares a master's jobs with an archive that has no faults. Only an impaired master may lack some.
  private mutating func compareArchive(of replica: Replicas.Replica) {
    let kept = Set(replica.followed.state.jobs.jobs.map(\.number))
    let wrong = master.archive.filter { number, row in
      !kept.contains(number)
        && replica.archive[number].map { $0.job != row.job } ?? !replica.faults.contains(.archive)
    }
    guard let job = wrong.keys.min() else { return }
    reportViolation(Replicas.invariant, "master \(replica.address) has another job \(job), or none")
  }
}
