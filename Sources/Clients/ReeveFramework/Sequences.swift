import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// Offers in batches. Offers that expire before they are read are left out.
///
/// You can stop reading and start again later.
public struct OfferSequence: AsyncSequence, Sendable {
  let news: Mailboxes

  public struct AsyncIterator: AsyncIteratorProtocol {
    let news: Mailboxes

    /// Returns the next offers. `nil`: the framework has ended.
    public mutating func next() async -> [Offer]? {
      while let arrived = await news.offers.next(isLast: false) {
        let open = news.stillOpen(arrived.flatMap { $0 })
        if !open.isEmpty { return open }
      }
      return nil
    }
  }

  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(news: news) }
}

/// Changes of tasks in batches. Requesting the next batch acknowledges the last one.
///
/// If the framework fails before that, it receives the batch again. So each batch is processed at least once.
public struct UpdateSequence: AsyncSequence, Sendable {
  let news: Mailboxes

  public struct AsyncIterator: AsyncIteratorProtocol {
    let news: Mailboxes
    /// The last batches, to be acknowledged on the streams that they came from.
    var taken: [Mailboxes.Batch] = []

    /// Returns the next updates. `nil`: the framework has ended.
    public mutating func next() async -> [TaskUpdate]? {
      for batch in taken { batch.acknowledge() }
      taken = []
      guard let batches = await news.updates.next(isLast: false) else { return nil }
      taken = batches
      return batches.flatMap { $0.updates.map { TaskUpdate($0) } }
    }
  }

  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(news: news) }
}

/// Offers and updates from the master that haven't been read yet.
final class Mailboxes: Sendable {
  let offers = Outbox<[Offer]>()
  let updates = Outbox<Batch>()
  /// IDs of the valid offers of the open stream.
  private let open = Mutex<Set<UInt64>>([])

  struct Batch: Sendable {
    let updates: [ReeveModel.TaskUpdate]
    /// The stream that the updates came on. Their IDs are only valid there.
    let outbox: Outbox<Reeve_V1_FrameworkUp>

    func acknowledge() {
      let ids = updates.map(\.id).filter { $0 != 0 }
      guard !ids.isEmpty else { return }
      var up = Reeve_V1_FrameworkUp()
      up.acknowledge.ids = ids
      outbox.post(up)
    }
  }

  /// Starts a new stream. Offers of the old one become invalid.
  func begin() { open.withLock { $0 = [] } }

  func offered(_ arrived: [Offer]) {
    open.withLock { $0.formUnion(arrived.map(\.id)) }
    offers.post(arrived)
  }

  func rescinded(_ ids: [UInt64]) { open.withLock { $0.subtract(ids) } }

  /// Removes the offers that are still valid and returns them. From now on, the framework must answer them.
  func stillOpen(_ arrived: [Offer]) -> [Offer] {
    open.withLock { open in arrived.filter { open.remove($0.id) != nil } }
  }

  func updated(_ arrived: [ReeveModel.TaskUpdate], on outbox: Outbox<Reeve_V1_FrameworkUp>) {
    updates.post(Batch(updates: arrived, outbox: outbox))
  }

  func close() {
    offers.close()
    updates.close()
  }
}
