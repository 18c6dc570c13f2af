import ReeveModel

// Lost outputs are made again from their lineage, as in Spark and Ray.
//
// The master doesn't know where files are, so a reader's node reports the loss. A repeated task reports its own lost
// inputs in the same way.
extension MasterCore {
  /// A reader looks for its inputs again after this time, even if their producer hasn't ended.
  private static let producerWait = TimeSpan.seconds(3_600)

  /// Begins a new series of the producers, and keeps their requeued readers from starting meanwhile.
  mutating func remakeOutputs(_ recovery: OutputRecovery, at now: Now, into effects: inout [MasterEffect]) {
    for (user, budget) in recovery.budgets {
      queue.pacer.charge(budget.spent, to: user, at: now.boot)
    }
    enqueueAgain(recovery.missingShares.filter { queue.shareWaits.add($0.name, for: $0.job) }.map(\.job))
    guard !recovery.readers.isEmpty else { return }
    // Other results of this turn may have stopped the job.
    let readers = recovery.readers.filter { cluster.state.state(of: $0.task) == .queued }
    let losses = Set(readers.flatMap(\.producers)).sorted().compactMap { task in
      recovery.losses[task].map { NumberedTask(task: task, value: $0) }
    }
    if !losses.isEmpty {
      beginSeries(of: cluster.state.jobs.ranges(ofSorted: losses.map(\.task)), at: now.wall, into: &effects)
      commit(.repeatsCounted(losses), into: &effects)
    }
    // The series blocks only direct dependents. A new leader starts the others, and they report the loss again.
    for (reader, producers) in readers where cluster.state.state(of: reader) == .queued {
      guard let producer = producers.last(where: { cluster.state.state(of: $0)?.isTerminal == false }) else {
        continue
      }
      queue.backoffs.add(reader, until: now.boot + Self.producerWait)
      queue.readersByProducer[producer, default: []].append(reader)
    }
  }

  /// Enqueues the readers whose producers have ended.
  mutating func releaseReaders() {
    let ended = queue.readersByProducer.keys.filter { cluster.state.state(of: $0)?.isTerminal != false }
    for producer in ended.sorted() { releaseReaders(of: producer) }
  }

  mutating func releaseReaders(of producer: TaskNumber) {
    for reader in queue.readersByProducer.removeValue(forKey: producer) ?? []
    where queue.backoffs.contains(reader) {
      queue.backoffs.remove(reader)
      queue.pending.append(reader)
      markChanged(reader)
    }
  }

  /// Explains that a task waits for a lost input. `nil`: it doesn't.
  func waitsForProducer(_ view: TaskView) -> Explanation? {
    guard view.isInBackOff,
      let producer = queue.readersByProducer.filter({ $0.value.contains(view.number) }).keys.min()
    else { return nil }
    let sentence = "Waiting for \(cluster.state.fullName(of: producer)), which makes a lost input again."
    return Explanation(task: view, code: .dependency, sentence: sentence)
  }
}
