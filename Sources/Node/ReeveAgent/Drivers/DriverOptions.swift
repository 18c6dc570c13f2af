import Foundation
import ReeveCore
package import ReeveModel
import ReeveNode

/// The operator's settings for drivers and images.
package struct DriverOptions: Sendable {
  /// The drivers of `--driver`.
  private var explicitDrivers: [DriverProgram]
  /// The path of `reeve-driver`.
  var builtIn: String
  /// A fetch fails after this time without output.
  var fetchTimeout: TimeSpan
  var imageLifetime: TimeSpan
  var imageBytes: Int64

  private static let siteDirectory = "/usr/lib/reeve/drivers"
  private static let builtInNames = [
    "docker", "podman", "apptainer", "charliecloud", "bubblewrap", "kubernetes",
  ]

  /// - Parameters:
  ///   - programs: The names of drivers with the absolute paths of their programs.
  ///   - builtIn: The path of `reeve-driver`.
  ///   - fetchTimeout: The longest silence of a fetch. `nil`: five minutes.
  ///   - imageLifetime: The time without use after which an image is removed. `nil`: the default.
  ///   - imageBytes: The maximum size of all fetched images. `nil`: the default.
  package init(
    programs: [(name: String, path: String)],
    builtIn: String,
    fetchTimeout: TimeSpan?,
    imageLifetime: TimeSpan?,
    imageBytes: Int64?
  ) {
    explicitDrivers = programs.map { DriverProgram(name: $0.name, command: [$0.path], isBuiltIn: false) }
    self.builtIn = builtIn
    self.fetchTimeout = fetchTimeout ?? .seconds(300)
    self.imageLifetime = imageLifetime ?? DriverSettings.defaultImageLifetime
    self.imageBytes = imageBytes ?? DriverSettings.defaultImageBytes
  }

  /// Finds all drivers, in the order of preference: those of `--driver`, of the site, and built-in ones.
  func discover() -> [DriverProgram] {
    let files = (try? FileManager.default.contentsOfDirectory(atPath: Self.siteDirectory)) ?? []
    let site = files.sorted().filter { (try? ContainerSpec.validate(driver: $0, field: "")) != nil }.map {
      DriverProgram(name: $0, command: ["\(Self.siteDirectory)/\($0)"], isBuiltIn: false)
    }
    let builtInPrograms = Self.builtInNames.map {
      DriverProgram(name: $0, command: [builtIn, $0], isBuiltIn: true)
    }
    var names: Set<String> = []
    return (explicitDrivers + site + (access(builtIn, X_OK) == 0 ? builtInPrograms : [])).filter {
      names.insert($0.name).inserted
    }
  }
}

/// The program of a driver.
struct DriverProgram: Sendable {
  var name: String
  /// The words before the driver's command, such as `check`.
  var command: [String]
  var isBuiltIn: Bool

  /// Whether the program runs as the agent instead of the task's user.
  var usesEngine: Bool { DriverSettings.usesEngine(name) }

  /// The account under which the program runs for a task of `account`. `nil`: that of the agent.
  func runner(for account: Account?) -> Account? { usesEngine ? nil : account }

  /// Whether `size` has anything to measure. The other built-in drivers have read-only images, or another disk.
  var mayWriteOutside: Bool { !isBuiltIn || usesEngine }

  /// Whether `clean` has anything to do. The containers of these two drivers end with their processes.
  var needsCleaning: Bool { !isBuiltIn || !["bubblewrap", "charliecloud"].contains(name) }
}
