import ReeveModel
import ReeveTestSupport

extension DataItem {
  /// A file in the data set `job`. Its checksum repeats the byte `sum`.
  static func file(_ path: String, _ size: Int64 = 100, sum: UInt8 = 1, by origin: AttemptID = .none)
    -> DataItem
  {
    guard let name = try? DataName(set: "job", path: path),
      let checksum = DataChecksum(bytes: [UInt8](repeating: sum, count: 32))
    else { fatalError("\(path) is no name of data") }
    return DataItem(name: name.bound(to: origin), size: size, checksum: checksum)
  }
}

extension TaskTemplate {
  /// A task that reads `inputs`.
  static func reading(_ inputs: String..., cores: Int = 1) -> TaskTemplate {
    TaskTemplate(command: ["run"], resources: .cores(cores), inputs: inputs)
  }
}
