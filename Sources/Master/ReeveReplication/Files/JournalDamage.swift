/// Messages for journals that can't be opened. They name the file, the offset and a solution.
extension JournalError {
  static func damaged(
    _ path: String,
    offset: Int,
    position: UInt64,
    because reason: String,
    laterSegments: Bool
  ) -> JournalError {
    JournalError(
      .damaged,
      "\(path) is damaged at byte \(offset) (position \(position)), and not by an interrupted "
        + "append, because \(reason); nothing was changed",
      hint: "restore the file from a backup; without one, run `truncate --size=\(offset) "
        + "\(path)`\(laterSegments ? " and move all later segments away" : ""), which loses position "
        + "\(position) and all later ones"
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
      hint: "start the version that wrote it, or a later one; otherwise run `truncate --size=\(offset) "
        + "\(path)` and move all later segments away, which loses this entry and all later ones"
    )
  }

  static func header(_ flaw: SegmentHeader.Flaw, _ path: String) -> JournalError {
    switch flaw {
    case .damaged:
      JournalError(
        .damaged,
        "\(path) is damaged at byte 0: the segment header is missing; nothing was changed",
        hint: "restore the file from a backup; without one, move it and all later segments away, which "
          + "loses their entries"
      )
    case .newer(let version):
      newer(path, noun: "format \(version)")
    case .older(let version):
      older(path, noun: "format \(version)")
    }
  }

  static func older(_ path: String, noun: String) -> JournalError {
    JournalError(
      .olderFormat,
      "\(path) has \(noun), which this version of Reeve no longer reads; nothing was changed",
      hint: "finish its jobs with the version that wrote it, then use a new data directory"
    )
  }

  static func newer(_ path: String, noun: String) -> JournalError {
    JournalError(
      .newerFormat,
      "\(path) has \(noun), but this version of Reeve reads format \(SegmentHeader.version)",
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
      hint: "start that cluster here, or use another directory"
    )
  }

  /// A segment is missing, but later ones exist.
  static func missing(_ path: String, _ positions: Range<UInt64>, _ directory: String) -> JournalError {
    JournalError(
      .segmentMissing,
      "\(path) is missing: \(directory) has a gap from position \(positions.lowerBound) to "
        + "\(positions.upperBound - 1); nothing was changed",
      hint: "restore the file from a backup; without one, move all later segments away, which loses "
        + "position \(positions.lowerBound) and all later ones"
    )
  }

  /// The oldest segment begins too late for the newest usable snapshot.
  static func missing(
    _ path: String,
    before first: UInt64,
    after snapshot: UInt64,
    in directory: String
  ) -> JournalError {
    let start = snapshot > 0 ? "the snapshot at position \(snapshot)" : "an empty state"
    return JournalError(
      .segmentMissing,
      "\(path) is missing: \(directory) starts at position \(first), and no usable snapshot has the "
        + "positions \(snapshot + 1) to \(first - 1); nothing was changed",
      hint: "restore that file, or a newer snapshot next to \(directory), from a backup; without one, "
        + "move all segments away to continue from \(start), which loses all later entries"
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
        "make the snapshot readable, or restore it from a backup; otherwise move it away, which "
          + "loses all entries after position \(position)"
      )
      : (
        "\(snapshot), so entries are missing",
        "restore the files from a backup; without one, move all segments away, which loses all "
          + "entries after the snapshot"
      )
    return JournalError(
      .segmentMissing,
      "\(directory) ends at position \(position), but \(flaw)",
      hint: remedy
    )
  }

  /// The last segment is missing, because the one before it is marked as continued.
  static func lastMissing(_ path: String, position: UInt64, mark: Int, in last: String) -> JournalError {
    JournalError(
      .segmentMissing,
      "\(path) is missing: \(last) refers to it at byte \(mark); nothing was changed",
      hint: "restore the file from a backup; without one, run `truncate --size=\(mark) \(last)`, which "
        + "loses position \(position) and all later ones"
    )
  }

  static func hexadecimal(_ id: UInt128) -> String { id.padded(to: 32, radix: 16) }
}
