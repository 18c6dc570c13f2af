public import ReeveAPI
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Offers in batches. Offers that expire before they are read are left out.
///
/// You can stop reading and start again later.
public struct OfferSequence: AsyncSequence, Sendable {
  let mailboxes: Mailboxes

  /// Waits for one batch after the other.
  public struct AsyncIterator: AsyncIteratorProtocol {
    let mailboxes: Mailboxes

    /// Returns the next offers. `nil`: the framework has ended, or your task was cancelled.
    public mutating func next() async -> [Offer]? {
      while let arrived = await mailboxes.offers.next(isLast: false) {
        let openOffers = mailboxes.stillOpen(arrived.flatMap { $0 })
        if !openOffers.isEmpty { return openOffers }
      }
      return nil
    }
  }

  /// Starts to read at the first unread batch. Only one iterator may wait at a time.
  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(mailboxes: mailboxes) }
}

/// Changes of tasks in batches. Requesting the next batch acknowledges the last one.
///
/// If the framework fails before that, it receives the batch again. So each batch is processed at least once.
public struct UpdateSequence: AsyncSequence, Sendable {
  let mailboxes: Mailboxes

  /// Waits for one batch after the other.
  public struct AsyncIterator: AsyncIteratorProtocol {
    let mailboxes: Mailboxes
    /// The last batches, to be acknowledged on the streams that they came from.
    var taken: [Mailboxes.Batch] = []

    /// Returns the next updates. `nil`: the framework has ended, or your task was cancelled.
    public mutating func next() async -> [TaskUpdate]? {
      for batch in taken { batch.acknowledge() }
      taken = []
      guard let batches = await mailboxes.updates.next(isLast: false) else { return nil }
      taken = batches
      return batches.flatMap(\.updates)
    }
  }

  /// Starts to read at the first unread batch. Only one iterator may wait at a time.
  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(mailboxes: mailboxes) }
}

/// Offers and updates from the master that haven't been read yet.
final class Mailboxes: Sendable {
  let offers = Outbox<[Offer]>()
  let updates = Outbox<Batch>()
  /// IDs of the valid offers of the open stream.
  private let open = Mutex<Set<UInt64>>([])

  struct Batch: Sendable {
    let updates: [TaskUpdate]
    /// The stream that the updates came on. Their IDs are only valid there.
    let outbox: Outbox<Framework.Request>

    func acknowledge() {
      let ids = updates.map(\.updateID).filter { $0 != 0 }
      guard !ids.isEmpty else { return }
      outbox.post(Framework.Request.with { $0.acknowledge.updateIds = ids })
    }
  }

  /// Starts a new stream. Offers of the old one become invalid.
  func begin() { open.withLock { $0 = [] } }

  func offered(_ arrived: [Offer]) {
    open.withLock { $0.formUnion(arrived.map(\.offerID)) }
    offers.post(arrived)
  }

  func rescinded(_ ids: [UInt64]) { open.withLock { $0.subtract(ids) } }

  /// Removes the offers that are still valid and returns them. From now on, the framework must answer them.
  func stillOpen(_ arrived: [Offer]) -> [Offer] {
    open.withLock { openOffers in arrived.filter { openOffers.remove($0.offerID) != nil } }
  }

  func updated(_ arrived: [TaskUpdate], on outbox: Outbox<Framework.Request>) {
    updates.post(Batch(updates: arrived, outbox: outbox))
  }

  func close() {
    offers.close()
    updates.close()
  }
}
