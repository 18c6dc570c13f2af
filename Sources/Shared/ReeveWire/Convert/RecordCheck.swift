package import ReeveModel

// These checks run before an entry is journaled. An unreadable entry would stop every later master.

extension JournalEntry {
  /// Throws if the entry couldn't be read again.
  ///
  /// Only rare kinds of entries are checked. Jobs and commands were already checked before the decision, and
  /// columns of numbers are always readable.
  package func checkRecord() throws(WireError) {
    switch self {
    case .assigned, .returned, .lost, .nodeAwaited, .nodeReturned, .started, .resumed, .ended, .retried,
      .calledOff, .filesRecorded, .dataSetsPinned, .dataSetRecorded, .jobsArchived, .jobUnarchived,
      .jobsForgotten,
      .endOrdered, .gangAssigned, .membersStarted, .membersEnded,
      .held, .released, .prioritySet, .seriesBegan, .endsAcknowledged, .jobSubmitted, .commanded:
      break
    case .termBegan, .policySet, .frameworkSubscribed, .frameworkRemoved, .roleSet, .roleForgotten,
      .limitChanged, .receiptIssued, .jobAmended,
      .jobClosed, .accessChanged, .poolChanged, .messagesChanged, .scheduleChanged, .writesSettled, .resized,
      .repeatsCounted,
      .rackGranted, .nodePlaced, .nodeMarked, .nodeDrained, .nodeResumed, .windowsSet, .filesDeleted,
      .nodeKept, .nodeReset, .versionSet,
      .nodeForgotten:
      _ = try JournalEntry(wire: Reeve_V1_Fact(self))
    }
  }
}

extension JobSpec {
  /// Throws if the journal couldn't restore this job. Tasks are skipped, because their numbers and texts were
  /// already checked.
  /// - Complexity: O(*n*) in the number of templates.
  package func checkRecord() throws(Refusal) {
    let read: JobSpec
    do throws(WireError) {
      read = try JobSpec(first: Reeve_V1_JobSpec(head: self))
    } catch { throw Refusal(ofRecord: error) }
    guard read.templates == templates, read.labels == labels,
      read.externalDependencies == externalDependencies
    else {
      throw Refusal(ofRecord: WireError("job", "it would be read back differently"))
    }
  }
}

extension OperatorCommand {
  /// Throws if the journal couldn't restore this command's settings.
  package func checkRecord() throws(Refusal) {
    // A new cluster accepts each change that any cluster accepts. The core rejects the others.
    if case .policyChange(let change) = self,
      let policy = try? change.applied(to: PolicySetting.ofNewCluster)
    {
      return try OperatorCommand.policy(policy).checkRecord()
    }
    do throws(WireError) {
      switch self {
      case .policy(let setting): _ = try PolicySetting(wire: Reeve_V1_PolicySet(setting))
      case .role(let change): _ = try Role(wire: Reeve_V1_Role(change.applied(to: Role(name: change.name))))
      case .schedule(.set(let schedule, _)): try JournalEntry.scheduleChanged(.set(schedule)).checkRecord()
      case .user(let change):
        try JournalEntry.limitChanged(.user(change.applied(to: UserRecord(name: change.name)))).checkRecord()
      default: break
      }
    } catch { throw Refusal(ofRecord: error) }
  }
}

extension Refusal {
  fileprivate init(ofRecord error: WireError) {
    self.init(
      .invalid,
      field: error.field,
      "the journal can't store this request: \(error.problem)",
      hint: "this is a bug in Reeve; please report it with this message"
    )
  }
}
