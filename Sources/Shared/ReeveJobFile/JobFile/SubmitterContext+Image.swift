package import ReeveModel

extension SubmitterContext {
  /// The variables that a task inherits. Call it before the task has got the submitter's directory.
  ///
  /// A task with an image inherits `PWD` if it names no directory. The node then lets the image's own command start
  /// in the working directory of the image.
  package func environment(of template: TaskTemplate) -> [TaskTemplate.Variable] {
    guard template.hasImage else { return environment }
    let otherVariables = environment.filter { $0.name != "PWD" }
    guard template.directory == nil, let directory else { return otherVariables }
    return (otherVariables + [TaskTemplate.Variable(name: "PWD", value: directory)]).sorted {
      $0.name < $1.name
    }
  }
}
