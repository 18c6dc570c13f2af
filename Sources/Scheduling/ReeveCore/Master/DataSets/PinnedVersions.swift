import OrderedCollections
package import ReeveModel

/// The version of each shared file that a job has read. All its tasks get the same one.
///
/// A directory or a pattern follows its files under the inverted key, with the sum of their keys. Files that appear
/// later are therefore left out, and a missing one is noticed.
package struct PinnedVersions: Equatable, Sendable {
  private var versions = OrderedDictionary<UInt64, UInt64>()
  private(set) var warnings: [String] = []

  /// Each list of jobs carries the warnings.
  private static let warningsMax = 8
  /// A part of a snapshot with this many pins has 1 MiB.
  private static let partSize = 65_536
  private static let resumeHint = "to read the new files, submit the job again with --resume"

  package init() {}

  package mutating func add(_ pins: DataSetPins) {
    for (key, version) in zip(pins.keys, pins.versions) { versions[key] = version }
    warnings += pins.warnings
  }

  package func parts(of job: JobNumber) -> [DataSetPins] {
    stride(from: 0, to: versions.count, by: Self.partSize).map { start in
      var pins = DataSetPins(job: job)
      pins.keys = Array(versions.keys.elements[start...].prefix(Self.partSize))
      pins.versions = Array(versions.values[start...].prefix(Self.partSize))
      pins.warnings = start == 0 ? warnings : []
      return pins
    }
  }

  func has(_ input: DataName) -> Bool {
    let key = DataName.dataSetKey(input.set, input.path)
    return versions[key] != nil || versions[~key] != nil
  }

  /// Chooses a version of each file, and adds the first choices to `pins`.
  /// - Throws: `.conflict` with the texts for the task's result.
  package func choose(in survey: DataSetSurvey, adding pins: inout DataSetPins) throws(Refusal)
    -> [Int?]
  {
    let input = survey.input
    let inputKey = DataName.dataSetKey(survey.input.set, survey.input.path)
    let end = versions.index(forKey: ~inputKey)
    if end == nil, let clash = survey.clash { throw Refusal(.conflict, "the input \(input) \(clash)") }
    var choices: [Int?] = Array(repeating: nil, count: survey.files.count)
    var sum: UInt64 = 0
    for (i, file) in survey.files.enumerated() {
      if let end, versions.index(forKey: file.key) ?? end >= end { continue }
      let choice = try version(ofFile: i, in: survey)
      choices[i] = choice
      sum = sum &+ file.key
      guard versions[file.key] == nil else { continue }
      pins.keys.append(file.key)
      pins.versions.append(file.versions[choice].file.version)
    }
    guard versions[~inputKey] ?? sum == sum, versions[inputKey] == nil || survey.isOneFile else {
      throw Refusal(
        .conflict,
        "the input \(input) has lost files since the job first read it",
        hint: Self.resumeHint
      )
    }
    guard !survey.files.isEmpty else {
      throw Refusal(
        .conflict,
        "the input \(input) matches no file on the nodes that share \(input.set.quoted)"
      )
    }
    let texts = Self.difference(in: survey, choices).map { [$0] } ?? []
    if end == nil, !survey.isOneFile {
      pins.keys.append(~inputKey)
      pins.versions.append(sum)
    }
    pins.warnings = Array(texts.filter { !warnings.contains($0) }.prefix(Self.warningsMax - warnings.count))
    return choices
  }

  private func version(ofFile index: Int, in survey: DataSetSurvey) throws(Refusal) -> Int {
    let (key, found) = survey.files[index]
    var name: String { "\(survey.input.set):\(found[0].file.path)" }
    guard let pinned = versions[key] else {
      if let usual = survey.usualVersion(ofFile: index) { return usual }
      guard found.allSatisfy({ !$0.file.problem.isEmpty }) else {
        throw Refusal(
          .conflict,
          "the copies of the input \(name) differ on \(survey.names(of: found)), and any of them may be damaged",
          hint: "compare them with `reeve data \(name.shellWord)`, and replace the wrong ones"
        )
      }
      throw Refusal(.conflict, "the input \(name) on \(survey.names(of: found)) \(found[0].file.problem)")
    }
    if let same = found.firstIndex(where: { $0.file.version == pinned || $0.stamps.contains(pinned) }) {
      return same
    }
    throw Refusal(
      .conflict,
      "the input \(name) on \(survey.names(of: found)) differs from the version that the job read first",
      hint: Self.resumeHint
    )
  }

  private static func difference(in survey: DataSetSurvey, _ choices: [Int?]) -> String? {
    let differing = choices.indices.filter { choices[$0] != nil && survey.files[$0].versions.count > 1 }
    guard let first = differing.first, let choice = choices[first] else { return nil }
    var holders: Set<Int32> = []
    for i in differing {
      for (j, version) in survey.files[i].versions.enumerated() where j != choices[i] {
        holders.formUnion(version.holders)
      }
    }
    let read = survey.files[first].versions[choice]
    let verb = differing.count == 1 ? "differs" : "and \(differing.count - 1) more differ"
    let nodes = NodeFeasibility.list(holders.map { survey.nodes[Int($0)].name }.sorted())
    return
      "\(survey.input.set):\(read.file.path.prefix(200)) \(verb) on \(nodes) from the version that the job reads"
  }
}

extension ClusterState {
  func chooseVersions(in survey: DataSetSurvey, for node: String, adding pins: inout DataSetPins)
    throws(Refusal)
    -> DataSetAnswer
  {
    let choices = try (pinnedVersions[pins.job] ?? PinnedVersions()).choose(in: survey, adding: &pins)
    return .versions(
      choices,
      readerRack: registry.node(named: node).map { registry[registry[$0].rack].name } ?? ""
    )
  }

  mutating func pin(_ pins: DataSetPins) {
    pinnedVersions[pins.job, default: PinnedVersions()].add(pins)
    jobs.addBytes(pins.storedBytes, to: pins.job)
  }
}
