import ReeveModel

// Chooses between the built-in providers and a script.
extension MachinePool {
  /// Makes the provider for one call. `tag` distinguishes the machines of this cluster from all others.
  func makeProvider(tag: String, awsCache: AWSCache) throws(ProviderFailure) -> any MachineProvider {
    switch provider {
    case "aws": return try AWSProvider(self, tag: tag, cache: awsCache)
    case "slurm":
      do { return try SlurmProvider(self, tag: tag) } catch { throw ProviderFailure(.invalid, error.message) }
    default: return ScriptProvider(self, tag: tag)
    }
  }

  /// Rejects settings that the provider can't use.
  /// - Parameters:
  ///   - existingPool: The pool that this one replaces. `nil`: it is new.
  ///   - path: The start of the names of fields in errors, such as `pools[0].`.
  /// - Throws: A refusal for the first such setting.
  func checkProvider(replacing existingPool: PoolView?, at path: String) async throws(Refusal) {
    try checkPackageScheme(at: path)
    switch provider {
    case "aws": try AWSOptions(of: self, at: path).checkAccount(replacing: existingPool, at: path)
    case "slurm":
      let slurm = try SlurmProvider(self, tag: "check", at: path)
      // A pool that Slurm rejects by now can still be paused.
      if machinesMax > 0 { try await slurm.check(at: path) }
    default: try ScriptProvider.check(self, at: path)
    }
  }

  /// Machines download the package with curl or wget.
  private func checkPackageScheme(at path: String) throws(Refusal) {
    guard let end = packageURL.firstRange(of: "://")?.lowerBound else { return }
    let scheme = packageURL[..<end].lowercased()
    guard ["http", "https", "ftp", "file"].contains(scheme) else {
      throw Refusal(
        .invalid,
        field: path + "package",
        "machines can't download a package with the scheme \(scheme.quoted)",
        hint: "use an http or https URL that needs no login"
      )
    }
  }
}
