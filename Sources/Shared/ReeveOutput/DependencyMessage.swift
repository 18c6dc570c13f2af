package import ReeveAPI
package import ReeveModel

extension Reeve_Api_V1_Dependency {
  package init(on task: String, of job: String, _ kind: DependencyKind) {
    self.init()
    taskID = task
    jobID = job
    each = kind.isEach
    alternative = kind.isAlternative
    followsSlurm = kind.followsSlurm
    condition =
      switch kind.condition {
      case .succeeded: .unspecified
      case .failed: .failed
      case .ended: .ended
      case .started: .started
      case .unsuccessful: .unsuccessful
      }
  }
}
