import ReeveModel

// Commits assignments, and adds their launches to the messages for racks.
extension MasterCore {
  /// Assigns tasks to a rack. The assignment is committed before the launches are sent.
  mutating func assign(
    _ tasks: [TaskNumber],
    to rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard !tasks.isEmpty else { return }
    let first = cluster.state.firstFreeAttempt
    commit(.assigned(rack, first: first, tasks: tasks), into: &effects)
    var attempt = first
    var job = JobNumber(0)
    var start = 0
    var jobTemplate: TemplateNumber? = nil
    var template: TemplateNumber = TemplateNumber(0)
    var sharedPriority: Int32?
    var needsLookups = false
    // Launches of adjacent tasks with the same template. Their common values are looked up once.
    var run: [LaunchBatch.Launch] = []
    run.reserveCapacity(tasks.count)
    for task in tasks {
      let jobOfTask = cluster.state.jobs.job(of: task, guess: job)
      let taskIndex = cluster.state.jobs[jobOfTask].taskIndex(task)
      let taskTemplate = cluster.state.launchTemplate(of: task, at: taskIndex, in: jobOfTask, queue.suspicion)
      if taskTemplate != jobTemplate || taskIndex != start + run.count {
        launch(run, from: start, of: job, on: rack, at: now, into: &effects)
        run.removeAll(keepingCapacity: true)
        job = jobOfTask
        start = taskIndex
      }
      if taskTemplate != jobTemplate {
        jobTemplate = taskTemplate
        template = carry(taskTemplate, of: job, to: rack)
        sharedPriority = allocator.commonPriority(at: taskIndex, in: job, cluster, queue)
        needsLookups =
          cluster.state.needsLookups(job) || cluster.state.mayHaveOutdatedCheckpoint(taskTemplate)
      }
      var launch = LaunchBatch.Launch(attempt: attempt, task: task, template: template)
      launch.priority =
        sharedPriority ?? allocator.rackPriority(of: task, at: taskIndex, in: job, cluster, queue)
      run.append(launch)
      if needsLookups {
        self.launch(run, from: start, of: job, on: rack, at: now, into: &effects)
        run.removeAll(keepingCapacity: true)
        start = taskIndex + 1
        let values = launchValues(of: taskIndex, in: job, at: now, into: &effects)
        cluster.racks.attach(values, on: rack)
      }
      attempt = attempt.advanced(by: 1)
    }
    launch(run, from: start, of: job, on: rack, at: now, into: &effects)
  }

  /// Assigns the members of a gang to different nodes, by rank. Their racks start them there or return them.
  mutating func assignGang(
    _ task: TaskNumber,
    to nodes: [NodeNumber],
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let first = cluster.state.firstFreeAttempt
    commit(.gangAssigned(task, first: first, nodes: nodes), into: &effects)
    let job = cluster.state.jobs.job(of: task)
    let taskIndex = cluster.state.jobs[job].taskIndex(task)
    let template = cluster.state.launchTemplate(of: task, at: taskIndex, in: job, queue.suspicion)
    let values = launchValues(of: taskIndex, in: job, nodes: nodes.count, at: now, into: &effects)
    let addresses = nodes.map { cluster.racks[cluster.state.registry[$0].rack].nodes[$0]?.address ?? "" }
    let gang = GangLaunch(first: first, addresses: addresses)
    for (rank, node) in nodes.enumerated() {
      let attempt = first.advanced(by: rank)
      let rack = cluster.state.registry[node].rack
      var member = LaunchBatch.Launch(
        attempt: attempt,
        task: task,
        template: carry(template, of: job, to: rack)
      )
      member.priority = allocator.rackPriority(of: task, at: taskIndex, in: job, cluster, queue)
      launch([member], from: taskIndex, of: job, on: rack, at: now, into: &effects)
      cluster.racks.attach(values, on: rack)
      cluster.racks.attach(gang, on: rack)
      cluster.racks.suggest(NodeSuggestion(attempt: attempt, node: node, cause: .bestFit), to: rack)
      cluster.occupancy.add(
        member: TaskAttempt(attempt: attempt, task: task),
        on: node,
        since: now.boot,
        cluster.state
      )
    }
  }

  /// Adds launches of adjacent tasks with the same template to the next message to a rack.
  ///
  /// A few long command lines can fill a message. The rest then goes into further ones.
  private mutating func launch(
    _ launches: [LaunchBatch.Launch],
    from start: Int,
    of job: JobNumber,
    on rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    var remainingLaunches = launches[...]
    while !remainingLaunches.isEmpty {
      let count = cluster.racks.launch(
        remainingLaunches,
        from: start + launches.count - remainingLaunches.count,
        of: cluster.state.jobs[job].spec,
        cluster.state.jobs[job].layout,
        on: rack
      )
      remainingLaunches = remainingLaunches.dropFirst(count)
      guard !remainingLaunches.isEmpty else { break }
      let batch = cluster.racks[rack].nextBatch
      sendCommands(to: rack, at: now, into: &effects)
      // The charges include the rest, so they must last until the rack has counted that, too.
      cluster.nodes.moveCharges(of: rack, from: .batch(batch), to: .batch(cluster.racks[rack].nextBatch))
    }
  }

  /// Adds a template to the next message to a rack, unless the rack has it.
  /// - Returns: the number under which the rack knows the template.
  private mutating func carry(
    _ jobTemplate: TemplateNumber,
    of job: JobNumber,
    to rack: RackNumber
  ) -> TemplateNumber {
    let sharedTemplate = cluster.sharedTemplate(jobTemplate.submitted, of: job)
    let template = jobTemplate.isAlone ? sharedTemplate.alone : sharedTemplate
    guard cluster.racks[rack].mustCarry(template) else { return template }
    // A rack would take the shape of a gang for that of single tasks, and report their backlog under its number.
    let shape = cluster.state.shape(of: jobTemplate)
    if !shape.isGang { cluster.define(cluster.shapes.number(of: shape), on: rack) }
    let numberedTemplate = NumberedTemplate(
      number: template,
      job: cluster.state.jobs[job].spec.id,
      fileID: cluster.state.jobs[job].spec.fileID,
      role: allocator.roleNumber(of: job, cluster),
      // The parts of an open job share their templates and their owner.
      user: cluster.state.jobs[cluster.state.jobs[job].head].spec.user,
      template: cluster.state.launched(template)
    )
    cluster.racks.carry(numberedTemplate, to: rack)
    return template
  }
}
