import ReeveModel

// Attempts and the reasons for their placement.
extension RandomValues {
  mutating func placement() -> PlacementReason {
    PlacementReason(
      one(of: PlacementReason.Cause.allCases),
      choices: Int(bits(16)),
      lead: UInt16(bits(16))
    )
  }

  mutating func pastAttempt() -> PastAttempt {
    var past = PastAttempt(
      attempt: attempt(),
      node: node(),
      rack: rack(),
      placement: placement(),
      started: wall(),
      ended: wall(),
      reason: reason(),
      status: i32()
    )
    past.image = some { ImageUse(driver: "driver-\($0.bits(8))", digest: "sha256:\($0.bits(32))") }
    return past
  }

  mutating func memberResult() -> MemberResult {
    var result = MemberResult(node: node())
    result.started = wall()
    result.ended = wall()
    result.reason = reason()
    result.status = i32()
    result.usage = TaskEnd.Usage(
      cpu: .microseconds(amount()),
      memoryPeak: amount(),
      readBytes: amount(),
      writeBytes: amount()
    )
    return result
  }

  mutating func gangRecord() -> GangRecord {
    var record = GangRecord(first: AttemptID(bits(60)), nodes: list(2...5) { $0.node() })
    for rank in record.members.indices.reversed() where bool() {
      record.members[rank].started = wall()
      var memberEnd = end()
      memberEnd.attempt = record.members[rank].attempt
      if bool() { record.recordEnd(memberEnd) }
    }
    return record
  }

  mutating func attemptMetadata() -> AttemptMetadata {
    let template = template()
    var metadata = AttemptMetadata(
      task: task(),
      node: node(),
      resources: template.resources,
      memoryMax: some { $0.amount() },
      units: list { $0.taskUnits() },
      isExclusive: bool(),
      antiAffinity: word(),
      timeLimit: template.timeLimit,
      grace: template.grace,
      warning: template.warning,
      hasData: bool(),
      checkpoint: template.checkpoint,
      outputFiles: template.outputFiles,
      name: name()
    )
    metadata.hasMemoryLimit = bool()
    metadata.user = word()
    metadata.memberRank = some { $0.count(($0.isFull ? 1 : 0)...9) }
    metadata.hasStepServer = bool()
    metadata.image = pastAttempt().image
    metadata.userID = u32()
    metadata.locality = some { $0.locality() }
    return metadata
  }

  mutating func launches() -> LaunchBatch {
    var batch = LaunchBatch()
    for _ in 0..<(isFull ? 3 : count(0...20)) {
      var spec = JobSpec(id: job())
      spec.append(name: word(), template: 0, arguments: list(0...4) { $0.word() }, after: [])
      if let index = some({ UInt32($0.bits(31)) }) {
        let values = PackedStrings(bool() ? [name()] : [])
        spec.arrays = [TaskArray(entry: 0, runs: [.init(first: index, count: 1)], values: values)]
      }
      let launch = LaunchBatch.Launch(
        attempt: attempt(),
        task: task(),
        template: TemplateNumber(u32()),
        priority: i32()
      )
      _ = batch.append([launch], from: 0, of: spec, TaskLayout(of: spec))
      let referred = list(0...2) {
        ReferredOutput(name: $0.word(), value: $0.word(), problem: $0.word())
      }
      batch.referLast(to: referred)
      if bool() { batch.add(GangLaunch(first: launch.attempt, addresses: [word(), word()])) }
    }
    let templates = list(0...3) {
      NumberedTemplate(
        number: TemplateNumber($0.u32()),
        job: $0.job(),
        role: RoleNumber($0.u32()),
        user: $0.word(),
        template: $0.template()
      )
    }
    for template in templates { batch.carry(template) }
    return batch
  }
}
