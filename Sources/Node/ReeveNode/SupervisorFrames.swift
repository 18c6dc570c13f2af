/// The kinds of frames, as numbered in the supervisor's `protocol.h`.
enum FrameKind: UInt8 {
  case hello = 1
  case spawn, kill, forget, shutdown, signal, measure, change, ping, endInput, enter
  case borrow = 20
  case `return`
  case welcome = 65
  case started, ended, failed, usage, pong, gone
  case lent = 80
}

/// The keys of limits, as in `protocol.h`.
enum LimitKey: UInt8 {
  case memory = 1
  case cpu, cpuLimit, processes, time, timeReason, grace, output, user, group, ownTmp, input, keepRights
  case ownSharedMemory
  case pin = 40
  case umask, deniedDevice
  case userProcesses = 50
}

let supervisorProtocolVersion: UInt32 = 2
/// The `SUPERVISOR_REVISION` of `protocol.h`.
let supervisorRevision: UInt32 = 6
let longestFrame = 4 << 20

/// Encodes frames for the supervisor.
struct SupervisorFrameWriter {
  private(set) var bytes: [UInt8] = []

  /// Reserves room for a usual frame. glibc allocates up to 1 KiB fastest.
  init() { bytes.reserveCapacity(960) }

  mutating func frame(_ kind: FrameKind, _ body: (inout SupervisorFrameWriter) -> Void) {
    let begin = bytes.count
    put(UInt32(0))
    put(kind.rawValue)
    body(&self)
    let length = UInt32(bytes.count - begin - 4)
    for i in 0..<4 { bytes[begin + i] = UInt8(truncatingIfNeeded: length >> (8 * UInt32(i))) }
  }

  mutating func put(_ number: some FixedWidthInteger) {
    withUnsafeBytes(of: number.littleEndian) { bytes.append(contentsOf: $0) }
  }

  mutating func put(_ string: String) {
    put(UInt32(string.utf8.count))
    var string = string
    string.withUTF8 { bytes.append(contentsOf: $0) }
  }

  mutating func put(_ string: [UInt8]) {
    put(UInt32(string.count))
    bytes.append(contentsOf: string)
  }

  mutating func put(_ strings: [String]) {
    put(UInt32(strings.count))
    for string in strings { put(string) }
  }
}

/// The supervisor has sent a frame that violates the protocol.
struct MalformedFrame: Error {}

/// Decodes the body of a frame.
struct FrameReader {
  private var unread: ArraySlice<UInt8>

  init(_ body: ArraySlice<UInt8>) { unread = body }

  mutating func readNumber<Number: FixedWidthInteger>(_: Number.Type = Number.self) throws(MalformedFrame)
    -> Number
  {
    let size = MemoryLayout<Number>.size
    guard unread.count >= size else { throw MalformedFrame() }
    var number = Number.zero
    for (i, byte) in unread.prefix(size).enumerated() {
      number |= Number(truncatingIfNeeded: byte) << (8 * i)
    }
    unread = unread.dropFirst(size)
    return number
  }

  mutating func takeBytes() throws(MalformedFrame) -> [UInt8] {
    let count = Int(try readNumber(UInt32.self))
    guard unread.count >= count else { throw MalformedFrame() }
    defer { unread = unread.dropFirst(count) }
    return Array(unread.prefix(count))
  }

  mutating func takeString() throws(MalformedFrame) -> String {
    String(decoding: try takeBytes(), as: UTF8.self)
  }
}

extension RunningProcess {
  init(from frame: inout FrameReader) throws(MalformedFrame) {
    attempt = try frame.readNumber()
    pid = Int32(bitPattern: try frame.readNumber())
    startedMicros = try frame.readNumber()
    reason = try frame.readNumber()
    tag = try frame.takeBytes()
    slot = try frame.takeString()
  }
}

extension ProcessEnd {
  init(from frame: inout FrameReader) throws(MalformedFrame) {
    attempt = try frame.readNumber()
    let status: UInt32 = try frame.readNumber()
    exit = Exit(waitStatus: Int32(bitPattern: status))
    reason = try frame.readNumber()
    startedMicros = try frame.readNumber()
    endedMicros = try frame.readNumber()
    cpuMicros = try frame.readNumber()
    peakBytes = try frame.readNumber()
    readBytes = try frame.readNumber()
    writtenBytes = try frame.readNumber()
    stdoutBytes = try frame.readNumber()
    stderrBytes = try frame.readNumber()
    let changes: UInt8 = try frame.readNumber()
    let workFlag: UInt8 = 1
    let temporaryFlag: UInt8 = 2
    workTouched = changes & workFlag != 0
    hasTemporaryFiles = changes & temporaryFlag != 0
    tag = try frame.takeBytes()
    slot = try frame.takeString()
    killed = try frame.takeString()
  }
}

extension [ProcessUse] {
  /// Decodes one column after the other.
  init(from frame: inout FrameReader) throws(MalformedFrame) {
    self = []
    for _ in 0..<(try frame.readNumber(UInt32.self)) { append(ProcessUse(attempt: try frame.readNumber())) }
    let columns: [WritableKeyPath<ProcessUse, UInt64>] = [
      \.cpuMicros, \.memoryBytes, \.peakBytes, \.readBytes, \.writtenBytes, \.processes,
    ]
    for column in columns {
      for i in indices { self[i][keyPath: column] = try frame.readNumber() }
    }
  }
}

extension ProcessFailure {
  init(from frame: inout FrameReader) throws(MalformedFrame) {
    attempt = try frame.readNumber()
    errno = Int32(bitPattern: try frame.readNumber())
    guard let step = Step(rawValue: try frame.readNumber()) else { throw MalformedFrame() }
    self.step = step
    tag = try frame.takeBytes()
    slot = try frame.takeString()
  }
}
