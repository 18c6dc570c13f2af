import ArgumentParser
import ReeveModel

extension TaskOptions {
  /// The container that the options describe. `nil`: none. It isn't validated yet.
  func container(in context: SubmitterContext) throws -> ContainerSpec? {
    // An unset shell variable must not let a task run outside its container.
    if image == "" { throw UsageError("--image is empty", hint: "name an image, such as python:3.13") }
    if driver == "" { throw UsageError("--driver is empty", hint: "name a driver, such as docker") }
    var settings = ContainerSettings()
    settings.image = image
    settings.driver = driver
    settings.network = network
    settings.pull = pull
    for text in mounts {
      // The last mount of a target counts, so that the command line takes precedence over a script.
      let mount = try ContainerMount(parsing: text, in: context.directory, field: "--mount")
      settings.mounts = settings.mounts.overridden(by: [mount])
    }
    return settings.container(over: nil, in: context.directory)
  }

  /// The name of a task that runs the command of its image: `python` for `docker.io/library/python:3.13`.
  static func name(ofImage image: String) -> String {
    String(lastPart(of: image).prefix { $0 != ":" && $0 != "@" })
  }
}

extension ContainerNetwork: ExpressibleByArgument {
  package init?(argument: String) { self.init(word: argument) }
  package static var allValueStrings: [String] { allCases.map(\.word) }
}

extension PullPolicy: ExpressibleByArgument {
  package init?(argument: String) { self.init(word: argument) }
  package static var allValueStrings: [String] { allCases.map(\.word) }
}
