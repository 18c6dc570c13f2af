/// The encoding of a task's outputs in an `OutputBlock`. Snapshots and the archive store it.
///
/// | Part | Content |
/// |---|---|
/// | header, 1 byte | the number of files, and the flags `Header` |
/// | 1 byte for each file | the number of its form, and the flags `File` |
/// | with `hasLineage` | twice the number of sources, plus 1 if the task's own version follows. Then the sources |
/// | for each file | its digest in 8 bytes, and the parts that its flags name |
/// | with `hasValues` | their number, and each key and value after its length |
///
/// Other numbers are varints. Tasks are distances from the record's task, and origins from the previous origin.
enum PackedRecord {
  /// The values that a record leaves out.
  struct Context {
    var task: TaskNumber
    var index: Int
    var baseAttempt: AttemptID
  }

  private enum Header {
    static let countMask: UInt8 = 0x1f
    static let isOutdated: UInt8 = 0x20
    static let hasLineage: UInt8 = 0x40
    static let hasValues: UInt8 = 0x80
  }

  private enum File {
    static let formMask: UInt8 = 0x3f
    /// Otherwise it has the previous origin.
    static let hasOrigin: UInt8 = 0x40
    /// Four times the number of distant readers, plus 2 if it is outdated, plus 1 if it is declared. Then the readers.
    static let hasDetails: UInt8 = 0x80
  }

  static func hasValues(_ record: ArraySlice<UInt8>) -> Bool { (record.first ?? 0) & Header.hasValues != 0 }

  static func hasForm(_ number: Int, in record: ArraySlice<UInt8>) -> Bool {
    fileBytes(in: record).contains { $0 & File.formMask == number }
  }

  static func outdateFiles(header: inout UInt8) { header |= Header.isOutdated }

  private static func fileBytes(in record: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    record.dropFirst().prefix(Int((record.first ?? 0) & Header.countMask))
  }

  // MARK: Packing

  /// Adds missing forms. `nil`: the outputs don't fit into a block.
  static func pack(_ outputs: TaskOutputs, forms: inout [PathForm], _ context: Context) -> [UInt8]? {
    guard outputs.files.count <= OutputBlock.filesMax else { return nil }
    let isOutdated = !outputs.files.isEmpty && outputs.files.allSatisfy { $0.isOutdated }
    var head = [UInt8(outputs.files.count) | (isOutdated ? Header.isOutdated : 0)]
    var body = Writer()
    if outputs.lineage != Lineage() {
      head[0] |= Header.hasLineage
      body.add(outputs.lineage, of: context.task)
    }
    var origin = context.baseAttempt
    for file in outputs.files {
      guard var byte = number(of: file.path, index: context.index, in: &forms) else { return nil }
      body.add(fixed: file.digest)
      if file.origin != origin {
        byte |= File.hasOrigin
        body.add(file.origin.rawValue, from: origin.rawValue)
        origin = file.origin
      }
      if !file.isDeclared || file.isOutdated != isOutdated || !file.distantReaders.isEmpty {
        byte |= File.hasDetails
        body.add(
          UInt64(4 * file.distantReaders.count + (file.isOutdated ? 2 : 0) + (file.isDeclared ? 1 : 0))
        )
        for reader in file.distantReaders { body.add(reader.rawValue, from: context.task.rawValue) }
      }
      head.append(byte)
    }
    if !outputs.values.isEmpty {
      head[0] |= Header.hasValues
      body.add(outputs.values)
    }
    return head.count + body.bytes.count <= OutputBlock.recordBytesMax ? head + body.bytes : nil
  }

  private static func number(of path: String, index: Int, in forms: inout [PathForm]) -> UInt8? {
    guard let form = PathForm(of: path, index: index) else { return nil }
    if let known = forms.firstIndex(of: form) {
      // Equal strings can have different bytes, and then name different files.
      return forms[known].text.utf8.elementsEqual(form.text.utf8) ? UInt8(known) : nil
    }
    guard forms.count < OutputBlock.formsMax else { return nil }
    forms.append(form)
    return UInt8(forms.count - 1)
  }

  private struct Writer {
    var bytes: [UInt8] = []

    mutating func add(_ number: UInt64) {
      var rest = number
      while rest >= 0x80 {
        bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
        rest >>= 7
      }
      bytes.append(UInt8(rest))
    }

    /// Adds the distance in zigzag encoding.
    mutating func add(_ number: UInt64, from base: UInt64) {
      let distance = Int64(bitPattern: number &- base)
      add(UInt64(bitPattern: (distance << 1) ^ (distance >> 63)))
    }

    mutating func add(fixed number: UInt64) {
      for i in 0..<8 { bytes.append(UInt8(truncatingIfNeeded: number >> (8 * i))) }
    }

    mutating func add(_ values: [TaskTemplate.Variable]) {
      add(UInt64(values.count))
      for text in values.flatMap({ [$0.name, $0.value] }) {
        add(UInt64(text.utf8.count))
        bytes += text.utf8
      }
    }

    mutating func add(_ lineage: Lineage, of task: TaskNumber) {
      let hasVersion = lineage.hasPast || lineage.resumedDigest != 0
      add(UInt64(2 * lineage.sources.count + (hasVersion ? 1 : 0)))
      if hasVersion {
        add(lineage.identity?.rawValue ?? 0)
        add(lineage.since.rawValue)
        add(lineage.resumedDigest)
      }
      for source in lineage.sources {
        add(source.tasks.lowerBound.rawValue, from: task.rawValue)
        add(source.tasks.upperBound.rawValue - source.tasks.lowerBound.rawValue)
        add(source.since.rawValue)
        // `Lineage.always` becomes 0.
        add(source.until.rawValue &+ 1)
      }
    }
  }

  // MARK: Unpacking

  static func lineage(in record: ArraySlice<UInt8>, of task: TaskNumber) -> Lineage {
    guard (record.first ?? 0) & Header.hasLineage != 0 else { return Lineage() }
    var reader = Reader(rest: record[fileBytes(in: record).endIndex...])
    return reader.readLineage(of: task)
  }

  static func unpack(_ record: ArraySlice<UInt8>, forms: [PathForm], _ context: Context) -> TaskOutputs {
    let header = record.first ?? 0
    var reader = Reader(rest: record[fileBytes(in: record).endIndex...])
    let lineage = header & Header.hasLineage == 0 ? Lineage() : reader.readLineage(of: context.task)
    var files: [WrittenFile] = []
    var origin = context.baseAttempt
    for byte in fileBytes(in: record) where byte & File.formMask < forms.count {
      let path = forms[Int(byte & File.formMask)].path(index: context.index)
      let digest = reader.readFixed()
      if byte & File.hasOrigin != 0 { origin = AttemptID(reader.readNumber(from: origin.rawValue)) }
      var file = WrittenFile(path: path, origin: origin, digest: digest)
      if byte & File.hasDetails != 0 {
        let details = reader.readCount()
        file.isDeclared = details & 1 != 0
        file.isOutdated = details & 2 != 0
        file.distantReaders = (0..<details / 4).map { _ in
          TaskNumber(reader.readNumber(from: context.task.rawValue))
        }
      }
      if header & Header.isOutdated != 0 { file.isOutdated = true }
      files.append(file)
    }
    let values = hasValues(record) ? reader.readValues() : []
    return TaskOutputs(sortedValues: values, sortedFiles: files, lineage: lineage)
  }

  /// Reads zeros after the end, so that no bytes can crash it.
  private struct Reader {
    var rest: ArraySlice<UInt8>

    mutating func readNumber() -> UInt64 {
      var number: UInt64 = 0
      var shift = 0
      while let byte = rest.popFirst() {
        number |= UInt64(byte & 0x7f) << shift
        guard byte >= 0x80 else { break }
        shift += 7
      }
      return number
    }

    mutating func readNumber(from base: UInt64) -> UInt64 {
      let zigzag = readNumber()
      return base &+ ((zigzag >> 1) ^ (0 &- (zigzag & 1)))
    }

    /// A count can share its number with two flags.
    mutating func readCount() -> Int { Int(min(readNumber(), UInt64(4 * OutputBlock.recordBytesMax))) }

    mutating func readFixed() -> UInt64 {
      var number: UInt64 = 0
      for i in 0..<8 { number |= UInt64(rest.popFirst() ?? 0) << (8 * i) }
      return number
    }

    private mutating func readText() -> String {
      let length = readCount()
      defer { rest = rest.dropFirst(length) }
      return String(decoding: rest.prefix(length), as: UTF8.self)
    }

    mutating func readValues() -> [TaskTemplate.Variable] {
      (0..<readCount()).map { _ in TaskTemplate.Variable(name: readText(), value: readText()) }
    }

    mutating func readLineage(of task: TaskNumber) -> Lineage {
      var lineage = Lineage()
      let count = readCount()
      if count & 1 != 0 {
        let identity = readNumber()
        lineage.identity = identity == 0 ? nil : TaskNumber(identity)
        lineage.since = AttemptID(readNumber())
        lineage.resumedDigest = readNumber()
      }
      lineage.sources = (0..<count / 2).map { _ in
        let first = readNumber(from: task.rawValue)
        let tasks = TaskNumber(first)..<TaskNumber(max(first, first &+ readNumber()))
        return Lineage.Source(
          tasks: tasks,
          since: AttemptID(readNumber()),
          until: AttemptID(readNumber() &- 1)
        )
      }
      return lineage
    }
  }
}
