import DequeModule
import GRPCCore
package import NIOCore
import NIOHPACK
import NIOHTTP2
import Synchronization

/// Counts the messages of a call towards a budget, from their first byte until their reader takes the next one.
final class ReceivedMessages: Sendable {
  /// The memory of an idle call and of an empty message, roughly.
  private static let overheadBytes = (call: 48 << 10, message: 64)

  let budget: ConnectionBudget
  private let unsentFrames: HeldBytes
  private let held: HeldBytes
  /// The bytes of frames, by the number of the last message in them.
  private let state = Mutex<(frames: Deque<(message: Int, bytes: Int)>, last: Int, taken: Int)>(([], 0, 0))

  init(_ budget: ConnectionBudget) {
    self.budget = budget
    unsentFrames = budget.unsentFrames
    held = budget.hold(Self.overheadBytes.call)
  }

  fileprivate func add(_ bytes: Int, upTo counter: MessageCounter) {
    let message = counter.count + (counter.isAtBoundary ? 0 : 1)
    let added = state.withLock { state in
      let added = bytes + (message - exchange(&state.last, with: message)) * Self.overheadBytes.message
      let earlier = state.frames.last?.message == message ? state.frames.removeLast().bytes : 0
      state.frames.append((message, earlier + added))
      return added
    }
    held.add(added)
  }

  func takeMessage() {
    let freed = state.withLock { state in
      var freed = 0
      while state.frames.first?.message ?? .max <= state.taken { freed += state.frames.removeFirst().bytes }
      state.taken += 1
      return freed
    }
    held.add(-freed)
  }
}

/// Counts the buffers of an HTTP/2 stream towards a user's budget: a call of the user, or one to a node for the user.
final class StreamCharge: ChannelDuplexHandler {
  typealias InboundIn = HTTP2Frame.FramePayload
  typealias OutboundIn = HTTP2Frame.FramePayload

  /// The header of a call to a node that has its key in `relays`.
  static let header = "reeve-budget"
  static let relays = LockedDictionary<String, ReceivedMessages>()

  private var messages: ReceivedMessages?
  private var counter = MessageCounter()

  /// Starts to count a user's call, including the bytes that have arrived so far.
  static func add(_ messages: ReceivedMessages, toCallWith headers: Metadata) throws {
    guard let tap = StreamTap.find(in: headers) else { throw ConnectionTable.closed }
    tap.eventLoop.execute {
      messages.add(tap.value.passed.bytes, upTo: tap.value.passed)
      guard let context = tap.value.context else { return }
      let charge = StreamCharge()
      charge.counter = tap.value.passed
      charge.begin(messages, context)
      try? context.pipeline.syncOperations.addHandler(charge, position: .first)
    }
  }

  private func begin(_ messages: ReceivedMessages, _ context: ChannelHandlerContext) {
    self.messages = messages
    try? context.pipeline.syncOperations.handler(type: PauseDetector.self).charge(messages.budget)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if let messages, case .data(let frame) = unwrapInboundIn(data), case .byteBuffer(let bytes) = frame.data {
      counter.add(bytes)
      messages.add(bytes.readableBytes, upTo: counter)
    }
    context.fireChannelRead(data)
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    switch unwrapOutboundIn(data) {
    case .headers(let frame):
      if let key = frame.headers.first(name: Self.header), let relay = Self.relays[key] {
        begin(relay, context)
      }
    case .data(let frame):
      guard case .byteBuffer(let bytes) = frame.data else { break }
      return context.write(data, promise: promise, holding: messages?.budget.holdAnswer(bytes.queuedSize))
    default: break
    }
    context.write(data, promise: promise)
  }

  func handlerRemoved(context: ChannelHandlerContext) { messages = nil }
}

extension ByteBuffer {
  /// The memory of a frame that waits for its socket, including its promises.
  var queuedSize: Int { capacity + 512 }
}

extension ChannelHandlerContext {
  /// Keeps `held` until the data has left the process.
  package func write(_ data: NIOAny, promise: EventLoopPromise<Void>?, holding held: HeldBytes?) {
    guard let held else { return write(data, promise: promise) }
    let promise = promise ?? eventLoop.makePromise()
    promise.futureResult.whenComplete { _ in held.finishWrite() }
    write(data, promise: promise)
  }
}
