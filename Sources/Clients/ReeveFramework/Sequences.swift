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

/// Inverse offers in batches. Their `timeLeft` counts from their arrival, and a task can be in several of them.
public struct InverseOfferSequence: AsyncSequence, Sendable {
  let mailboxes: Mailboxes

  /// Waits for one batch after the other.
  public struct AsyncIterator: AsyncIteratorProtocol {
    let mailboxes: Mailboxes

    /// Returns the next inverse offers. `nil`: the framework has ended, or your task was cancelled.
    public mutating func next() async -> [InverseOffer]? {
      await mailboxes.inverseOffers.next(isLast: false)?.flatMap { $0 }
    }
  }

  /// Starts to read at the first unread batch. Only one iterator may wait at a time.
  public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(mailboxes: mailboxes) }
}

/// Offers and updates from the master that haven't been read yet.
final class Mailboxes: Sendable {
  let offers = Outbox<[Offer]>()
  let updates = Outbox<Batch>()
  let inverseOffers = Outbox<[InverseOffer]>()
  /// The requests of the latest stream.
  private let requests = Mutex<Outbox<Framework.Request>?>(nil)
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
  func begin(_ outbox: Outbox<Framework.Request>) {
    open.withLock { $0 = [] }
    requests.withLock { $0 = outbox }
  }

  func offered(_ arrived: [Offer]) {
    open.withLock { $0.formUnion(arrived.map(\.offerID)) }
    offers.post(arrived)
  }

  func rescinded(_ ids: [UInt64]) { open.withLock { $0.subtract(ids) } }

  /// Removes the offers that are still valid and returns them. From now on, the framework must answer them.
  func stillOpen(_ arrived: [Offer]) -> [Offer] {
    let valid = open.withLock { openOffers in arrived.filter { openOffers.remove($0.offerID) != nil } }
    if valid.isEmpty, let missed = arrived.first {
      // The master makes no offers to a silent framework until it gets an answer.
      requests.withLock { $0 }?.post(Framework.Request.with { $0.decline.offerIds = [missed.offerID] })
    }
    return valid
  }

  func updated(_ arrived: [TaskUpdate], on outbox: Outbox<Framework.Request>) {
    updates.post(Batch(updates: arrived, outbox: outbox))
  }

  func close() {
    offers.close()
    updates.close()
    inverseOffers.close()
  }
}
