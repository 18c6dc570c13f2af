package import ReeveModel

// A program decodes the records of all earlier releases. It writes its own formats, or those of the previous version.
extension ReleaseVersion {
  /// Checks that this program can decode `subject`, which has this version.
  package func checkReadable(_ subject: String) throws(JournalError) {
    if !isReadable { throw mismatch(of: subject) }
  }

  /// Checks that this program can continue a cluster of this version.
  package func checkWritable(_ subject: String) throws(JournalError) {
    if !isWritable { throw mismatch(of: subject) }
  }

  package var isReadable: Bool { self >= .baseline && series <= .current }
  package var isWritable: Bool { isReadable && next >= Self.current.series }

  /// The error for a version that this program can't use.
  package func mismatch(of subject: String) -> JournalError {
    let hint =
      if self > .current {
        "use Reeve \(seriesName), or a later version if `reeve masters` shows one; "
          + "to go back, use `reeve store restore` with a backup of an earlier version"
      } else if self < .baseline {
        "finish its jobs with the build that wrote it, then use a new data directory"
      } else {
        "do this with Reeve \(next.seriesName) first, and then run `reeve masters confirm \(next.seriesName)`"
      }
    return JournalError(
      self > .current ? .newerFormat : .olderFormat,
      "\(subject) has version \(seriesName), but this is Reeve \(Self.current); nothing was changed",
      hint: hint
    )
  }
}
