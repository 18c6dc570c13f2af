import Foundation
import ReeveAPI
import ReeveModel
import SwiftProtobuf

/// Converts between the messages of `FileService.Exec` and the frames of `reeve-relay`. See its `frames.h`.
struct RelayFrames {
  private enum Kind: UInt8 {
    case start = 1
    case input, endInput, resize, signal
    case started = 65
    case output, error, taken, exit
  }

  private var unparsed: ArraySlice<UInt8> = []

  private static let headBytes = 5
  /// `CHUNK_BYTES` of the relay.
  private static let chunkBytesMax = 64 << 10
  /// The whole frame must fit into the relay's queue.
  private static let commandBytesMax = 128 << 10
  private static let terminalTypeBytesMax = 256

  static let endOfInput = frame(.endInput, [])

  // MARK: Requests

  static func frame(of start: Reeve_Api_V1_ExecStart) throws(Refusal) -> Data {
    if start.attach, !start.command.isEmpty || !start.hasTerminal {
      throw Refusal(
        .invalid,
        field: "start.attach",
        "attach needs a terminal and no command",
        hint: "set only terminal"
      )
    }
    if !start.attach, start.command.first ?? "" == "" {
      throw Refusal(.invalid, field: "start.command", "missing command", hint: "name a program")
    }
    if !start.hasTerminal, !start.terminalType.isEmpty {
      throw Refusal(
        .invalid,
        field: "start.terminal_type",
        "terminal_type needs a terminal",
        hint: "set terminal too"
      )
    }
    let size = try bytes(of: start.terminal, field: "start.terminal")
    let type = try bytes(
      of: [start.terminalType],
      atMost: terminalTypeBytesMax + 1,
      field: "start.terminal_type"
    )
    let words = try bytes(of: start.command, atMost: commandBytesMax, field: "start.command")
    let hasTerminal: [UInt8] = [start.hasTerminal ? 1 : 0]
    return frame(.start, hasTerminal + size + type + words)
  }

  /// Converts a message after the first.
  static func frame(of request: Reeve_Api_V1_ExecRequest) throws(Refusal) -> Data {
    switch request.message {
    case .stdin(let data)?:
      try Refusal.check(count: data.count, of: "bytes", atMost: chunkBytesMax, field: "stdin")
      return frame(.input, [UInt8](data))
    case .closeStdin(true)?: return endOfInput
    case .resize(let size)?: return frame(.resize, try bytes(of: size, field: "resize"))
    case .signal(let number)?:
      return frame(.signal, [UInt8(try Refusal.check(Int64(number), in: 1...64, field: "signal"))])
    case .start?, .closeStdin?, nil:
      throw Refusal(.invalid, "invalid message after start", hint: "set stdin, close_stdin, resize or signal")
    }
  }

  private static func bytes(of texts: [String], atMost limit: Int, field: String) throws(Refusal) -> [UInt8] {
    if texts.contains(where: { $0.utf8.contains(0) }) {
      throw Refusal(.invalid, field: field, "\(field) contains a NUL byte", hint: "remove it")
    }
    let bytes = [UInt8](texts.map { $0 + "\0" }.joined().utf8)
    try Refusal.check(count: bytes.count, of: "bytes", atMost: limit, field: field)
    return bytes
  }

  private static func bytes(of size: Reeve_Api_V1_TerminalSize, field: String) throws(Refusal) -> [UInt8] {
    let rows = try Refusal.check(Int64(size.rows), in: 0...65_535, field: "\(field).rows")
    let columns = try Refusal.check(Int64(size.columns), in: 0...65_535, field: "\(field).columns")
    return withUnsafeBytes(of: UInt32(rows | columns << 16).littleEndian) { Array($0) }
  }

  private static func frame(_ kind: Kind, _ body: [UInt8]) -> Data {
    let length = withUnsafeBytes(of: UInt32(body.count).littleEndian) { [UInt8]($0) }
    return Data(length + [kind.rawValue] + body)
  }

  // MARK: Responses

  /// Takes the next bytes of the relay, which the task could have replaced.
  /// - Returns: the completed messages. `nil`: the bytes are invalid.
  mutating func responses(after data: Data) -> [Reeve_Api_V1_ExecResponse]? {
    unparsed = (Array(unparsed) + [UInt8](data))[...]
    var responses: [Reeve_Api_V1_ExecResponse] = []
    while unparsed.count >= Self.headBytes {
      let length = Self.number(unparsed.prefix(4))
      guard length <= Self.chunkBytesMax else { return nil }
      let body = unparsed.dropFirst(Self.headBytes).prefix(length)
      guard body.count == length else { break }
      var response = Reeve_Api_V1_ExecResponse()
      switch Kind(rawValue: unparsed[unparsed.startIndex + 4]) {
      case .started?: response.started = true
      case .output?: response.stdout = Data(body)
      case .error?: response.stderr = Data(body)
      case .taken? where length == 4: response.stdinTakenBytes = Int32(clamping: Self.number(body))
      case .exit? where length == 2:
        response.exit = .with {
          $0.exitCode = Int32(body.first ?? 0)
          $0.signal = Int32(body.last ?? 0)
        }
        return responses + [response]
      default: return nil
      }
      responses.append(response)
      unparsed = unparsed[body.endIndex...]
    }
    return responses
  }

  private static func number(_ bytes: ArraySlice<UInt8>) -> Int {
    bytes.reversed().reduce(0) { $0 << 8 | Int($1) }
  }
}
