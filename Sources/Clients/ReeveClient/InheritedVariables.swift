package import ReeveModel

extension SubmitterContext {
  private static let usualNames: Set = [
    "CONDA_PREFIX", "LANG", "LANGUAGE", "LD_LIBRARY_PATH", "PATH", "PYTHONPATH", "VIRTUAL_ENV",
  ]

  /// Whether tasks take over a variable by default: those that programs need to find their parts, and the locale.
  package static func isUsual(variable name: String) -> Bool {
    usualNames.contains(name) || name.hasPrefix("LC_")
  }
}
