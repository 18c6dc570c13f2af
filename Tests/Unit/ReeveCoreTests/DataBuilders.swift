import ReeveModel
import ReeveTestSupport

extension DataItem {
  /// A file in the data set `job`. Its checksum repeats the byte `sum`.
  static func file(_ path: String, _ size: Int64 = 100, sum: UInt8 = 1, by origin: AttemptID = 1) -> DataItem
  {
    guard let name = try? DataName(set: "job", path: path),
      let checksum = DataChecksum(bytes: [UInt8](repeating: sum, count: 32))
    else { fatalError("\(path) is no name of data") }
    return DataItem(name: name, size: size, checksum: checksum, origin: origin)
  }
}

extension TaskTemplate {
  /// A task that reads `inputs`.
  static func reading(_ inputs: String..., cores: Int = 1) -> TaskTemplate {
    TaskTemplate(command: ["run"], resources: .cores(cores), inputs: inputs)
  }
}
