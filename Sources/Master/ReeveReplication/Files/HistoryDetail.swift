import ReeveModel

/// The details of a result in the history: messages, outputs and earlier attempts.
///
/// The format is the length, a checksum, the task, three texts with their lengths, and the earlier attempts
/// of fixed length. If the highest bit of the first text's length is set, a fourth text contains the outputs
/// as `KEY=VALUE`, separated by NUL. If the second highest bit is set, the last text has a line `DRIVER DIGEST`
/// for the last attempt, and then one for each earlier attempt. If the third highest bit is set, the digest of
/// the inputs follows the texts. If the fourth is set, the number of a gang's members and their results come next.
enum HistoryDetail {
  /// The length of the head in bytes. It consists of the length of the rest, its checksum and the task.
  static let headBytes = 16
  private static let valuesMark: UInt32 = 1 << 31
  private static let imagesMark: UInt32 = 1 << 30
  private static let digestMark: UInt32 = 1 << 29
  private static let membersMark: UInt32 = 1 << 28
  /// The maximum length in bytes. All details are shorter.
  private static let detailBytesMax = 1 << 20

  static func encode(_ detail: TaskEnd.Detail, of task: TaskNumber) -> [UInt8] {
    var body: [UInt8] = []
    append(task.rawValue, to: &body)
    let values = detail.outputs.values.map { "\($0.name)=\($0.value)" }.joined(separator: "\0")
    var texts = [Array(detail.message.utf8), detail.stdoutTail, detail.stderrTail]
    if !values.isEmpty { texts.append(Array(values.utf8)) }
    let images = imageLines(of: detail)
    if let images { texts.append(images) }
    var marks = (values.isEmpty ? 0 : valuesMark) | (images == nil ? 0 : imagesMark)
    if detail.inputDigest != 0 { marks |= digestMark }
    if !detail.members.isEmpty { marks |= membersMark }
    for (i, text) in texts.enumerated() {
      append(UInt32(text.count) | (i == 0 ? marks : 0), to: &body)
      body += text
    }
    if detail.inputDigest != 0 { append(detail.inputDigest, to: &body) }
    if !detail.members.isEmpty { append(UInt32(detail.members.count), to: &body) }
    for member in detail.members { append(member, to: &body) }
    for attempt in detail.pastAttempts { append(attempt, to: &body) }
    var bytes: [UInt8] = []
    append(UInt32(body.count + 8), to: &bytes)
    append(body.withUnsafeBytes { CRC32C.checksum($0) }, to: &bytes)
    return bytes + body
  }

  /// The total length of the details. `nil`: the head belongs to another task or is damaged.
  static func length(_ head: [UInt8], of task: TaskNumber) -> Int? {
    guard head.count == headBytes, number(head, 8, UInt64.self) == task.rawValue else { return nil }
    let length = Int(number(head, 0, UInt32.self))
    return (headBytes + 12...detailBytesMax).contains(length) ? length : nil
  }

  static func decode(_ bytes: [UInt8]) -> TaskEnd.Detail? {
    guard bytes.count >= headBytes + 12 else { return nil }
    let sum = bytes[8...].withUnsafeBytes { CRC32C.checksum($0) }
    guard number(bytes, 4, UInt32.self) == sum else { return nil }
    var offset = headBytes
    var texts: [[UInt8]] = []
    let hasValues = number(bytes, offset, UInt32.self) & valuesMark != 0
    let hasImages = number(bytes, offset, UInt32.self) & imagesMark != 0
    for _ in 0..<3 + (hasValues ? 1 : 0) + (hasImages ? 1 : 0) {
      guard offset + 4 <= bytes.count else { return nil }
      let count = Int(
        number(bytes, offset, UInt32.self) & ~(valuesMark | imagesMark | digestMark | membersMark)
      )
      guard offset + 4 + count <= bytes.count else { return nil }
      texts.append(Array(bytes[offset + 4..<offset + 4 + count]))
      offset += 4 + count
    }
    var digest: UInt64 = 0
    if number(bytes, headBytes, UInt32.self) & digestMark != 0, offset + 8 <= bytes.count {
      digest = number(bytes, offset, UInt64.self)
      offset += 8
    }
    var members: [MemberResult] = []
    if number(bytes, headBytes, UInt32.self) & membersMark != 0, offset + 4 <= bytes.count {
      let end = offset + 4 + Int(number(bytes, offset, UInt32.self)) * memberBytes
      guard end <= bytes.count else { return nil }
      members = stride(from: offset + 4, to: end, by: memberBytes).map { decodeMember(bytes, at: $0) }
      offset = end
    }
    var detail = TaskEnd.Detail(
      message: String(decoding: texts[0], as: UTF8.self),
      stdoutTail: texts[1],
      stderrTail: texts[2],
      pastAttempts: decodePastAttempts(bytes[offset...]),
      outputs: hasValues ? outputs(texts[3]) : TaskOutputs()
    )
    (detail.inputDigest, detail.members) = (digest, members)
    if hasImages { addImages(texts[texts.count - 1], to: &detail) }
    return detail
  }

  /// - Returns: `nil` if no attempt had a driver.
  private static func imageLines(of detail: TaskEnd.Detail) -> [UInt8]? {
    guard detail.image != nil || detail.pastAttempts.contains(where: { $0.image != nil }) else { return nil }
    let lines = ([detail.image] + detail.pastAttempts.map(\.image)).map {
      $0.map { "\($0.driver) \($0.digest)" } ?? ""
    }
    return Array(lines.joined(separator: "\n").utf8)
  }

  private static func addImages(_ text: [UInt8], to detail: inout TaskEnd.Detail) {
    let lines = String(decoding: text, as: UTF8.self).split(separator: "\n", omittingEmptySubsequences: false)
    for (i, line) in lines.prefix(detail.pastAttempts.count + 1).enumerated() where !line.isEmpty {
      let imageUse = ImageUse(driver: String(line), digest: String(line.drop { $0 != " " }.dropFirst()))
      if i == 0 { detail.image = imageUse } else { detail.pastAttempts[i - 1].image = imageUse }
    }
  }

  private static func outputs(_ text: [UInt8]) -> TaskOutputs {
    let values = text.split(separator: 0).map { pair in
      let (key, value) = (pair.prefix { $0 != UInt8(ascii: "=") }, pair.drop { $0 != UInt8(ascii: "=") })
      return TaskTemplate.Variable(
        name: String(decoding: key, as: UTF8.self),
        value: String(decoding: value.dropFirst(), as: UTF8.self)
      )
    }
    return (try? TaskOutputs(values)) ?? TaskOutputs()
  }

  // MARK: Attempts

  /// The sizes of the fields: attempt, started, ended; node, rack, status; choices, lead; cause, reason.
  private static let attemptBytes = 3 * 8 + 3 * 4 + 2 * 2 + 2

  private static func append(_ earlierAttempt: PastAttempt, to bytes: inout [UInt8]) {
    append(earlierAttempt.attempt.rawValue, to: &bytes)
    append(earlierAttempt.started.microseconds, to: &bytes)
    append(earlierAttempt.ended.microseconds, to: &bytes)
    append(earlierAttempt.node.rawValue, to: &bytes)
    append(earlierAttempt.rack.rawValue, to: &bytes)
    append(earlierAttempt.status, to: &bytes)
    append(earlierAttempt.placement.choices, to: &bytes)
    append(earlierAttempt.placement.lead, to: &bytes)
    append(earlierAttempt.placement.cause.rawValue, to: &bytes)
    append(earlierAttempt.reason.rawValue, to: &bytes)
  }

  /// Decodes the earlier attempts. Old files contain none.
  private static func decodePastAttempts(_ slice: ArraySlice<UInt8>) -> [PastAttempt] {
    let bytes = Array(slice)
    return stride(from: 0, through: bytes.count - attemptBytes, by: attemptBytes).map { i in
      PastAttempt(
        attempt: AttemptID(number(bytes, i, UInt64.self)),
        node: NodeNumber(number(bytes, i + 24, UInt32.self)),
        rack: RackNumber(number(bytes, i + 28, UInt32.self)),
        placement: PlacementReason(
          PlacementReason.Cause(rawValue: bytes[i + 40]) ?? .unknown,
          choices: Int(number(bytes, i + 36, UInt16.self)),
          lead: number(bytes, i + 38, UInt16.self)
        ),
        started: WallTime(microseconds: number(bytes, i + 8, Int64.self)),
        ended: WallTime(microseconds: number(bytes, i + 16, Int64.self)),
        reason: FailureReason(rawValue: bytes[i + 41]) ?? .none,
        status: number(bytes, i + 32, Int32.self)
      )
    }
  }

  // MARK: Members

  /// The sizes of the fields: started, ended and the usage; node, status; reason.
  private static let memberBytes = 6 * 8 + 2 * 4 + 1

  private static func append(_ member: MemberResult, to bytes: inout [UInt8]) {
    append(member.started.microseconds, to: &bytes)
    append(member.ended.microseconds, to: &bytes)
    append(member.usage.cpu.microseconds, to: &bytes)
    append(member.usage.memoryPeak, to: &bytes)
    append(member.usage.readBytes, to: &bytes)
    append(member.usage.writeBytes, to: &bytes)
    append(member.node.rawValue, to: &bytes)
    append(member.status, to: &bytes)
    append(member.reason.rawValue, to: &bytes)
  }

  private static func decodeMember(_ bytes: [UInt8], at i: Int) -> MemberResult {
    var member = MemberResult(node: NodeNumber(number(bytes, i + 48, UInt32.self)))
    member.started = WallTime(microseconds: number(bytes, i, Int64.self))
    member.ended = WallTime(microseconds: number(bytes, i + 8, Int64.self))
    member.usage = TaskEnd.Usage(
      cpu: TimeSpan(microseconds: number(bytes, i + 16, Int64.self)),
      memoryPeak: number(bytes, i + 24, Int64.self),
      readBytes: number(bytes, i + 32, Int64.self),
      writeBytes: number(bytes, i + 40, Int64.self)
    )
    member.status = number(bytes, i + 52, Int32.self)
    member.reason = FailureReason(rawValue: bytes[i + 56]) ?? .none
    return member
  }

  // MARK: Numbers

  private static func append(_ value: some FixedWidthInteger, to bytes: inout [UInt8]) {
    withUnsafeBytes(of: value.littleEndian) { bytes += $0 }
  }

  private static func number<Number: FixedWidthInteger & BitwiseCopyable>(
    _ bytes: [UInt8],
    _ offset: Int,
    _ type: Number.Type
  ) -> Number {
    bytes.withUnsafeBytes { Number(littleEndian: $0.loadUnaligned(fromByteOffset: offset, as: type)) }
  }
}
