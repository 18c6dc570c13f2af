import ReeveModel

extension MasterEffect {
  /// The content of a command's answer. `nil`: the command was rejected, and has changed nothing.
  var outcome: CommandReceipt.Outcome? {
    switch self {
    case .obeyed(_, .success(let count)), .forgotten(_, .success(let count)): return .count(count)
    case .accessAnswered(_, .success(let records)):
      guard var record = records.first else { return nil }
      if var secret = record.secret {
        secret.ciphertext = []
        record.purpose = .secret(secret)
      }
      return .credential(record)
    default: return nil
    }
  }

  /// Answers a repeated command. `nil`: the event isn't a command.
  init?(answering event: MasterEvent, with receipt: Result<CommandReceipt, Refusal>) {
    let count: Result<Int, Refusal> = receipt.map {
      if case .count(let count) = $0.outcome { count } else { 0 }
    }
    switch event {
    case .ordered(let request, _, _, _): self = .obeyed(request, count)
    case .forgetRequested(let request, _, _): self = .forgotten(request, count)
    case .accessRequested(let request, _, _):
      self = .accessAnswered(
        request,
        receipt.map { if case .credential(let record) = $0.outcome { [record] } else { [] } }
      )
    default: return nil
    }
  }
}

extension ArraySlice<MasterEffect> {
  /// The tasks that the entries of a command have cancelled, in the order of their numbers.
  func cancelledTasks(in state: ClusterState) -> [TaskRange] {
    var tasks: [TaskRange] = []
    for case .record(let entry) in self {
      switch entry {
      case .calledOff(let ranges, .cancelled, _): tasks += ranges
      case .endOrdered(let numbers, .cancelled):
        for task in numbers {
          let isInSameJob = tasks.last.map { state.jobs.job(of: $0.first) == state.jobs.job(of: task) }
          tasks.append(TaskRange(first: task, count: 1), joining: isInSameJob ?? false)
        }
      default: break
      }
    }
    return tasks.distinct
  }
}
