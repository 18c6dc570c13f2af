package import ReeveModel

extension ResourceChange {
  /// Rejects a relative change of a limit that a task lacks. Otherwise "more" would impose a small limit.
  package func checkLimitsExist(of resources: Resources, hasMemoryLimit: Bool) throws(Refusal) {
    if case .by = memory, !hasMemoryLimit { throw Self.missingLimit("memory") }
    if case .by = disk, resources.disk == 0 { throw Self.missingLimit("disk") }
  }

  private static func missingLimit(_ field: String) -> Refusal {
    Refusal(
      .conflict,
      field: field,
      "the task has no \(field) limit to change",
      hint: "to set one, give the total without a sign, such as 4GiB"
    )
  }
}
