import ReeveModel

/// Where input data is: what racks have reported, and their open lookups of each other's data.
struct DataLocality: Sendable {
  private var lookups = DataLookupRouter()
  private var inputs = InputLocations()

  /// Data sets that a rack is asked about when its session opens.
  var sets: [String] { inputs.all }

  /// The time at which the next question to racks times out. `nil`: none is open.
  func deadline(after now: Instant) -> Instant? { inputs.deadline(after: now) }

  /// Records a rack's report, and passes its lookups and answers on to other racks.
  mutating func handle(_ exchange: DataExchange, from rack: RackNumber, in cluster: inout Cluster) {
    guard !exchange.isEmpty else { return }
    for held in exchange.held { inputs.note(held, in: rack) }
    for name in exchange.sought { lookups.ask(name, for: rack) }
    for other in cluster.state.registry.rackList
    where other != rack && cluster.racks[other].isSynchronized {
      cluster.racks.seek(exchange.sought, on: other)
    }
    for location in exchange.located {
      for asker in lookups.answer(location.item.name)
      where asker != rack && cluster.racks[asker].isSynchronized {
        cluster.racks.send(location, to: asker)
      }
    }
  }

  /// Location of the input data of a run's first task. Racks are asked about data sets that are new.
  mutating func locality(
    of run: ReadyQueue.LaneRun,
    in cluster: inout Cluster,
    at now: Instant
  ) -> InputLocality {
    let sets = Self.sets(
      of: cluster.state.templates[cluster.state.templateIndex(of: run)],
      in: cluster.state.jobs[run.front.job].spec.id,
      cluster
    )
    ask(about: sets, in: &cluster, at: now)
    return locality(of: sets, in: cluster, at: now)
  }

  /// Whether tasks of a template wait for the racks' answers.
  func isLocating(_ template: TaskTemplate, of job: JobID, in cluster: Cluster, at now: Instant) -> Bool {
    locality(of: Self.sets(of: template, in: job, cluster), in: cluster, at: now) == .unknown
  }

  private func locality(of sets: Set<String>, in cluster: Cluster, at now: Instant) -> InputLocality {
    let reported = cluster.state.registry.rackList.filter { cluster.racks[$0].isSynchronized }
    guard reported.count > 1 else { return .alike }
    guard let bytes = inputs.bytes(of: sets, in: reported, at: now) else { return .unknown }
    return bytes.isEmpty ? .alike : .known(bytes)
  }

  /// Asks racks about the inputs of a new job. The answers should arrive before its tasks are ready.
  mutating func ask(about spec: JobSpec, in cluster: inout Cluster, at now: Instant) {
    for template in spec.templates.prefix(Self.templatesLookedAt)
    where !template.inputs.isEmpty || template.hasImage {
      ask(about: Self.sets(of: template, in: spec.id, cluster), in: &cluster, at: now)
    }
  }

  private mutating func ask(about sets: Set<String>, in cluster: inout Cluster, at now: Instant) {
    for set in sets.sorted() where inputs.want(set, at: now) {
      for rack in cluster.state.registry.rackList where cluster.racks[rack].isSynchronized {
        cluster.racks.ask(about: set, on: rack)
      }
    }
  }

  /// The data sets of a template's inputs, or that of its image.
  private static func sets(of template: TaskTemplate, in job: JobID, _ cluster: Cluster) -> Set<String> {
    if let image = template.preferredImage(under: cluster.state.policy.placement ?? .pack) {
      return [image.set]
    }
    return Set(template.inputs.lazy.prefix(inputsLookedAt).map { DataName.set(of: $0, in: job) })
  }

  /// Only the first inputs and templates are checked. Most inputs of a job are in the same data sets.
  private static let inputsLookedAt = 64
  private static let templatesLookedAt = 1_000
}

extension ClusterState {
  /// The index in `templates` of a run's first task.
  func templateIndex(of run: ReadyQueue.LaneRun) -> Int {
    let job = run.front.job
    return jobs[job].template(at: jobs[job].place(run.front.first)).index
  }
}
