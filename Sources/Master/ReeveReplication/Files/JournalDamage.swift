import ReeveModel

/// Messages for journals that can't be opened. They name the file, the offset and a solution.
extension JournalError {
  /// The advice to repair the journal. `path` is the master's directory, or a file in it.
  package static func repairAdvice(_ path: String) -> String {
    let parts = path.split(separator: "/", omittingEmptySubsequences: false)
    let data = parts.lastIndex(of: "master").map { parts[..<$0].joined(separator: "/").shellWord } ?? "DIR"
    return "run `reeve store repair --data \(data) --yes`; without --yes, it first lists the losses"
  }

  package static func restoreOrRepair(_ path: String) -> String {
    "put an intact copy back, or " + repairAdvice(path)
  }

  static func damaged(_ path: String, offset: Int, position: UInt64, because reason: String) -> JournalError {
    JournalError(
      .damaged,
      "\(path) is damaged at byte \(offset) (position \(position)), and not by an interrupted "
        + "append, because \(reason); nothing was changed",
      hint: restoreOrRepair(path)
    )
  }

  static func unreadable(_ path: String, offset: Int, position: UInt64) -> JournalError {
    JournalError(
      .damaged,
      "position \(position) has disappeared from byte \(offset) of \(path) since the journal was "
        + "opened; nothing was changed",
      hint: "check the disk, and that no other process writes there"
    )
  }

  static func unknownEntry(
    _ path: String,
    offset: Int,
    position: UInt64,
    because reason: String
  ) -> JournalError {
    JournalError(
      .newerFormat,
      "this version of Reeve can't read the entry at byte \(offset) (position \(position)) of "
        + "\(path): \(reason); nothing was changed",
      hint: "start the version that wrote it, or a later one; `reeve store repair` would lose the rest"
    )
  }

  static func header(_ flaw: SegmentHeader.Flaw, _ path: String) -> JournalError {
    switch flaw {
    case .damaged:
      JournalError(
        .damaged,
        "\(path) is damaged at byte 0: the segment header is missing; nothing was changed",
        hint: restoreOrRepair(path)
      )
    case .unknown(let version): version.mismatch(of: path)
    }
  }

  static func unknownFrame(_ path: String) -> JournalError {
    JournalError(
      .newerFormat,
      "\(path) has a frame that Reeve \(ReleaseVersion.current) can't read",
      hint: "start the version that wrote it, or a later one"
    )
  }

  static func renamed(_ path: String, first: UInt64) -> JournalError {
    JournalError(
      .damaged,
      "\(path) is damaged at byte 32: its first position \(first) doesn't match its name; nothing "
        + "was changed",
      hint: "if the file was renamed, restore its name \(PositionFileName.segment.of(first))"
    )
  }

  static func otherCluster(_ path: String, found: UInt128, expected: UInt128) -> JournalError {
    JournalError(
      .otherCluster,
      "\(path) belongs to cluster \(hexadecimal(found)), not to \(hexadecimal(expected))",
      hint: "start that cluster here, or use another directory; if the file `cluster` is damaged, "
        + repairAdvice(path)
    )
  }

  /// A segment is missing, but later ones exist.
  static func missing(_ path: String, _ positions: Range<UInt64>, _ directory: String) -> JournalError {
    JournalError(
      .segmentMissing,
      "\(path) is missing: \(directory) has a gap from position \(positions.lowerBound) to "
        + "\(positions.upperBound - 1); nothing was changed",
      hint: restoreOrRepair(path)
    )
  }

  /// The oldest segment begins too late for the newest usable snapshot.
  static func missing(
    _ path: String,
    before first: UInt64,
    after snapshot: UInt64,
    in directory: String
  ) -> JournalError {
    JournalError(
      .segmentMissing,
      "\(path) is missing: \(directory) starts at position \(first), and no usable snapshot has the "
        + "positions \(snapshot + 1) to \(first - 1); nothing was changed",
      hint: restoreOrRepair(path)
    )
  }

  /// The end of the journal is missing, because a snapshot has a later position.
  static func endsEarly(
    _ directory: String,
    position: UInt64,
    _ expected: JournalExpectation
  ) -> JournalError {
    let snapshot = "a snapshot at position \(expected.lastPositionMin) exists"
    let (flaw, remedy) =
      expected.lastPositionMin > expected.after
      ? (
        "\(snapshot) and can't be read at the moment",
        "make the snapshot readable; otherwise move it away, and " + repairAdvice(directory)
      )
      : (
        "\(snapshot), so entries are missing",
        restoreOrRepair(directory)
      )
    return JournalError(
      .segmentMissing,
      "\(directory) ends at position \(position), but \(flaw)",
      hint: remedy
    )
  }

  /// The last segment is missing, because the one before it is marked as continued.
  static func lastMissing(_ path: String, mark: Int, in last: String) -> JournalError {
    JournalError(
      .segmentMissing,
      "\(path) is missing: \(last) refers to it at byte \(mark); nothing was changed",
      hint: restoreOrRepair(path)
    )
  }

  static func hexadecimal(_ id: UInt128) -> String { id.padded(to: 32, radix: 16) }
}
