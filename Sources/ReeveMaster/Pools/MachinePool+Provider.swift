import ReeveModel

// Chooses between the built-in providers and a script.
extension MachinePool {
  /// Makes the provider for one call. `tag` distinguishes the machines of this cluster from all others.
  func makeProvider(tag: String, awsCache: AWSCache) throws(ProviderFailure) -> any MachineProvider {
    switch provider {
    case "aws": try AWSProvider(self, tag: tag, cache: awsCache)
    default: ScriptProvider(self, tag: tag)
    }
  }

  /// Rejects settings that the provider can't use.
  /// - Parameters:
  ///   - old: The pool that this one replaces. `nil`: it is new.
  ///   - path: The start of the names of fields in errors, such as `pools[0].`.
  /// - Throws: A refusal for the first such setting.
  func checkProvider(replacing old: PoolView?, at path: String) throws(Refusal) {
    switch provider {
    case "aws": try AWSOptions(of: self, at: path).checkAccount(replacing: old, at: path)
    default: try ScriptProvider.check(self, at: path)
    }
  }
}
