package import ReeveModel

// A program reads the records of all earlier releases, and writes only its own formats.
extension ReleaseVersion {
  /// Checks that this program can decode `subject`, which has this version.
  package func checkReadable(_ subject: String) throws(JournalError) {
    if !isReadable { throw mismatch(of: subject) }
  }

  package var isReadable: Bool { self >= .baseline && series <= .current }

  /// The error for a version that this program can't use, or hasn't migrated yet.
  package func mismatch(of subject: String) -> JournalError {
    let hint =
      if self > .current {
        "use Reeve \(seriesName) or later; to go back, restore the backup from before the upgrade"
      } else if self < .baseline {
        "finish its jobs with the build that wrote it, then use a new data directory"
      } else {
        "start a master of this version first, which migrates the data, or do this with Reeve \(seriesName)"
      }
    return JournalError(
      self > .current ? .newerFormat : .olderFormat,
      "\(subject) has version \(seriesName), but this is Reeve \(Self.current); nothing was changed",
      hint: hint
    )
  }
}
