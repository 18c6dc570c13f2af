/// The settings of a job that can change after its submission, with their new values.
package struct JobAmendment: Hashable, Sendable {
  package let job: JobNumber
  package let name: String
  package let comment: String
  package let isSingleton: Bool
  package let dependencies: [ExternalDependency]
  /// One for each dependency.
  package let targets: [ExternalTarget]
  /// The number of active tasks that the job's only array may have. `nil`: unchanged.
  package var parallel: UInt32?

  /// Takes the values from `spec`.
  package init(_ job: JobNumber, to spec: JobSpec, targets: [ExternalTarget]) {
    self.job = job
    name = spec.name
    comment = spec.notes.comment
    isSingleton = spec.isSingleton
    dependencies = spec.externalDependencies
    self.targets = targets
  }

  package func apply(to spec: inout JobSpec) {
    spec.name = name
    spec.notes.comment = comment
    spec.isSingleton = isSingleton
    spec.externalDependencies = dependencies
    if let parallel, spec.arrays.count == 1 { spec.arrays[0].parallel = parallel }
  }
}
