package import ReeveModel

extension JobSpec {
  /// Creates an array that fills an offer, with one task per slice.
  /// - Parameters:
  ///   - offer: the offer to accept.
  ///   - framework: the framework that owns the tasks.
  ///   - number: the number of the accept within the framework.
  package init(filling offer: FrameworkOffer, of framework: JobID, accept number: Int) {
    self.init(id: framework)
    addition = "a\(number)"
    templates = [TaskTemplate(command: ["true"], resources: offer.resources)]
    templates[0].placement.units = offer.units
    append(name: "t\(number)", template: 0, arguments: [], after: [])
    arrays = [TaskArray(entry: 0, runs: [TaskArray.IndexRun(first: 0, count: UInt32(offer.count))])]
  }
}
