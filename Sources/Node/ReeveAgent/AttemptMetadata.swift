import ReeveModel

/// The data about an attempt that a restarted agent needs. The supervisor stores it with the process, as
/// bytes.
struct AttemptMetadata: Equatable, Sendable {
  var task: TaskNumber
  var node: NodeNumber
  var resources: Resources
  /// The maximum memory to which the attempt may grow, in bytes. `nil`: it can't grow, or memory isn't
  /// limited.
  var memoryMax: Int64?
  /// Whether the requested memory is also the attempt's limit.
  var hasMemoryLimit = false
  /// The custom resources of the attempt.
  var units: [CustomResourceAmount]
  var isExclusive: Bool
  /// The anti-affinity group. Attempts of one group run on different nodes.
  var antiAffinity: String
  var timeLimit: TimeSpan?
  var grace: TimeSpan
  var warning: TimeWarning?
  /// Whether the task reads or writes data. The attempt's manifest lists the files.
  var hasData: Bool
  var checkpoint: CheckpointRule?
  /// The files for the output, without placeholders. Relative paths start at the sandbox.
  var outputFiles: OutputFiles
  /// The name `JOB/TASK`, under which the attempt's files are kept.
  var name: String
  /// The name of the account with which the attempt runs. Empty: that of the agent.
  var user = ""
  /// `nil`: the attempt has no driver.
  var image: ImageUse?
  /// The user ID of a container that an engine runs. Its processes don't descend from the attempt's first one.
  var engineUser: UInt32?
  /// The directory that the task has requested, for messages. It isn't stored. `nil`: unknown, or the
  /// sandbox.
  var directory: String?
  /// The first process of the attempt. It isn't stored. `nil`: it hasn't started.
  var pid: Int32?
  /// The processors to which the attempt is pinned. They aren't stored. Empty: the kernel chooses.
  var processors: [Int] = []

  var job: JobID { JobID(String(name.prefix { $0 != "/" })) }

  /// Whether the agent has to process files after the end of the attempt.
  var hasFiles: Bool { hasData || checkpoint != nil }

  /// Format 7: a version byte, twenty little-endian words, the claims, the checkpoint directory, the output
  /// files, the user and the name. The twelfth, the sixteenth and the last three words are the lengths of the
  /// texts before the name. The second word also has a flag, in a bit that older versions ignore.
  ///
  /// Older formats lack some words at the end. Format 6 lacks the user (one word), 5 also the output files (two
  /// words), 4 also the maximum memory (one word), 3 also checkpoints (four words), 2 also data and claims
  /// (three words), and 1 also warnings (two words).
  private static let version: UInt8 = 7
  private static let memoryLimitFlag: UInt64 = 1 << 32
  private static let wordCounts: [UInt8: Int] = [1: 7, 2: 9, 3: 12, 4: 16, 5: 17, 6: 19, 7: 20]

  var bytes: [UInt8] {
    var claims = units.map(\.text) + (antiAffinity.isEmpty ? [] : [Self.apartMark + antiAffinity])
    if let image { claims += [Self.driverMark + image.driver, Self.digestMark + image.digest] }
    if let engineUser { claims.append("\(Self.engineUserMark)\(engineUser)") }
    let units = claims.joined(separator: " ").utf8
    let (limit, ahead) = (timeLimit?.microseconds ?? 0, warning?.before.microseconds ?? 0)
    let directory = (checkpoint?.directory ?? "").utf8
    let texts = [outputFiles.stdout ?? "", outputFiles.stderr ?? "", user]
    let saved: [Int64] = [
      checkpoint?.interval.microseconds ?? 0, Int64(checkpoint?.warning?.signal ?? 0),
      checkpoint?.warning?.before.microseconds ?? 0,
    ]
    let signed: [Int64] = [
      resources.cpuMillis, resources.memory, resources.disk, limit, grace.microseconds,
      Int64(warning?.signal ?? 0), ahead,
    ]
    let flags: [UInt64] = [hasData ? 1 : 0, isExclusive ? 1 : 0]
    let place = UInt64(node.rawValue) | (hasMemoryLimit ? Self.memoryLimitFlag : 0)
    let words: [UInt64] =
      [task.rawValue, place] + signed.map(UInt64.init(bitPattern:)) + flags
      + [UInt64(units.count)] + saved.map(UInt64.init(bitPattern:)) + [UInt64(directory.count)]
      + [UInt64(bitPattern: memoryMax ?? 0)] + texts.map { UInt64($0.utf8.count) }
    var bytes = [Self.version]
    bytes.reserveCapacity(1 + 8 * words.count + units.count + directory.count + name.utf8.count)
    for word in words { withUnsafeBytes(of: word.littleEndian) { bytes += $0 } }
    bytes += units
    bytes += directory
    for text in texts { bytes += text.utf8 }
    bytes += name.utf8
    return bytes
  }

  init(
    task: TaskNumber,
    node: NodeNumber,
    resources: Resources,
    memoryMax: Int64? = nil,
    units: [CustomResourceAmount] = [],
    isExclusive: Bool = false,
    antiAffinity: String = "",
    timeLimit: TimeSpan?,
    grace: TimeSpan,
    warning: TimeWarning?,
    hasData: Bool = false,
    checkpoint: CheckpointRule? = nil,
    outputFiles: OutputFiles = .none,
    name: String
  ) {
    self.task = task
    self.node = node
    self.resources = resources
    self.memoryMax = memoryMax
    self.units = units
    self.isExclusive = isExclusive
    self.antiAffinity = antiAffinity
    self.timeLimit = timeLimit
    self.grace = grace
    self.warning = warning
    self.hasData = hasData
    self.checkpoint = checkpoint
    self.outputFiles = outputFiles
    self.name = name
  }

  /// Decodes the metadata. `nil`: no version of the agent has written these bytes.
  init?(bytes: [UInt8]) {
    guard let version = bytes.first, let count = Self.wordCounts[version], bytes.count >= 1 + 8 * count else {
      return nil
    }
    let words = (0..<count).map { Self.word(bytes[(1 + 8 * $0)...]) }
    var rest = bytes[(1 + 8 * count)...]
    var texts: [String] = []
    for word in [11, 15, 17, 18, 19] {
      let length = count > word ? Int(clamping: words[word]) : 0
      guard length <= rest.count else { return nil }
      texts.append(String(decoding: rest.prefix(length), as: UTF8.self))
      rest = rest.dropFirst(length)
    }
    let limit = Int64(bitPattern: words[5])
    let claims = texts[0].split(separator: " ")
    func claim(_ mark: String) -> String? {
      claims.first { $0.hasPrefix(mark) }.map { String($0.dropFirst(mark.count)) }
    }
    self.init(
      task: TaskNumber(words[0]),
      node: NodeNumber(UInt32(truncatingIfNeeded: words[1])),
      resources: Resources(
        cpuMillis: Int64(bitPattern: words[2]),
        memory: Int64(bitPattern: words[3]),
        disk: Int64(bitPattern: words[4])
      ),
      memoryMax: count > 16 && words[16] != 0 ? Int64(bitPattern: words[16]) : nil,
      units: claims.compactMap { try? CustomResourceAmount(parsing: String($0), field: "") },
      isExclusive: count > 10 && words[10] != 0,
      antiAffinity: claim(Self.apartMark) ?? "",
      timeLimit: limit > 0 ? TimeSpan(microseconds: limit) : nil,
      grace: TimeSpan(microseconds: Int64(bitPattern: words[6])),
      warning: count > 8 ? Self.warning(words[7], words[8]) : nil,
      hasData: count > 9 && words[9] != 0,
      checkpoint: texts[1].isEmpty
        ? nil
        : CheckpointRule(
          directory: texts[1],
          interval: TimeSpan(microseconds: Int64(bitPattern: words[12])),
          warning: Self.warning(words[13], words[14])
        ),
      outputFiles: OutputFiles(
        stdout: texts[2].isEmpty ? nil : texts[2],
        stderr: texts[3].isEmpty ? nil : texts[3]
      ),
      name: String(decoding: rest, as: UTF8.self)
    )
    user = texts[4]
    image = claim(Self.driverMark).map { ImageUse(driver: $0, digest: claim(Self.digestMark) ?? "") }
    engineUser = claim(Self.engineUserMark).flatMap { UInt32($0) }
    hasMemoryLimit = words[1] & Self.memoryLimitFlag != 0
  }

  private static func warning(_ signal: UInt64, _ before: UInt64) -> TimeWarning? {
    signal == 0
      ? nil
      : TimeWarning(
        signal: Int32(truncatingIfNeeded: signal),
        before: TimeSpan(microseconds: Int64(bitPattern: before))
      )
  }

  /// Decodes eight bytes in little-endian order.
  private static func word(_ bytes: ArraySlice<UInt8>) -> UInt64 {
    bytes.prefix(8).reversed().reduce(0) { (word: UInt64, byte: UInt8) -> UInt64 in word << 8 | UInt64(byte) }
  }

  /// The prefix of the anti-affinity group among the claims. Names of resources contain no colon, so it is
  /// unambiguous.
  private static let apartMark = "apart:"
  // The driver is among the claims, too, because older versions ignore claims that they don't know.
  private static let driverMark = "driver:"
  private static let digestMark = "digest:"
  private static let engineUserMark = "uid:"
}
