/// The container settings that one source gives, such as a command line or a task of a job file.
///
/// `nil` and an empty list mean that the source doesn't give the setting.
package struct ContainerSettings: Hashable, Sendable {
  /// Empty: the container of the defaults doesn't apply.
  package var image: String?
  /// Empty: any driver that takes the image.
  package var driver: String?
  package var mounts: [ContainerMount] = []
  package var network: ContainerNetwork?
  package var pull: PullPolicy?

  package init() {}

  /// Applies the settings. The result isn't validated.
  /// - Parameters:
  ///   - defaults: the container of the job's defaults. Its mounts are merged with those of the settings.
  ///   - directory: the absolute path that the relative path of an image starts from. `nil`: there is none.
  /// - Returns: `nil` if the task runs without a container.
  package func container(over defaults: ContainerSpec?, in directory: String? = nil) -> ContainerSpec? {
    guard self != ContainerSettings() else { return defaults }
    var container = (image == "" ? nil : defaults) ?? ContainerSpec()
    if let image {
      container.image = ImageKind.isRelative(image) ? image.absolutePath(from: directory) : image
    }
    if let driver { container.driver = driver.isEmpty ? nil : driver }
    container.mounts = container.mounts.overridden(by: mounts)
    container.network = network ?? container.network
    container.pull = pull ?? container.pull
    // A setting that has its default value still needs a container, so that validation rejects it.
    return container == ContainerSpec() && network == nil && pull == nil ? nil : container
  }
}

extension String {
  /// This path, starting from a directory if it is relative. Only the node knows the meaning of `~`.
  func absolutePath(from directory: String?) -> String {
    guard let directory, !hasPrefix("/"), !hasPrefix("~") else { return self }
    var start = directory.split(separator: "/")
    var remainingParts = split(separator: "/").filter { $0 != "." }[...]
    while remainingParts.first == ".." {
      remainingParts.removeFirst()
      _ = start.popLast()
    }
    return "/" + (start + remainingParts).joined(separator: "/")
  }
}

extension JobSpec {
  /// Rejects containers that the nodes of an offer may not be able to run.
  /// - Parameter constraints: the constraints of the demand that the offer is for.
  /// - Throws: a refusal that names the task.
  package func validateContainers(within constraints: [AttributeConstraint]) throws(Refusal) {
    for (i, template) in templates.enumerated() {
      if let container = template.container, !constraints.contains(container.constraint) {
        throw Refusal(
          .invalid,
          field: "tasks[\(taskTemplates.firstIndex(of: UInt32(i)) ?? 0)].\(container.constraintKey)",
          "the task has a container, but the offers may be for nodes that can't run it",
          hint: "set the same image and driver in the demand"
        )
      }
    }
  }
}
