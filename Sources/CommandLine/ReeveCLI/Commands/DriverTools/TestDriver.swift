import ReeveRuntime
import ArgumentParser
import Foundation
import ReeveModel
import ReeveOutput

struct TestDriver: Command {
  static let configuration = CommandConfiguration(
    commandName: "test",
    abstract: "Check that a driver behaves as agents expect",
    discussion: """
      Examples:
        reeve driver test ./my-driver --image /srv/images/debian  Test your own driver
        reeve driver test docker --image debian:12                Test a built-in driver

      The test needs no cluster. It calls the driver on this machine, with your account and an empty \
      cache for images. The exit code is 1 if a check fails.
      """
  )

  @Argument(help: "Path of the driver, or the name of a built-in driver")
  var program: String

  @Option(
    help: ArgumentHelp(
      "Image with sh, cat, id, ls and sleep (default: no image)",
      valueName: "image"
    )
  )
  var image = ""

  @Option(
    help: ArgumentHelp("Time limit for each call of the driver (default: 2m)", valueName: "time"),
    transform: TaskOptions.span
  )
  var timeout: TimeSpan?

  @concurrent func perform() async throws -> Int32 {
    let driver = try DriverUnderTest(command: try command(), image: image, limit: timeout ?? .seconds(120))
    defer { driver.removeFiles() }
    var passedCount = 0
    var failed = 0
    for rule in DriverRule.all where !(rule.needsImage && image.isEmpty) {
      do {
        try rule.check(driver)
        passedCount += 1
        StandardOutput.line("passed  \(rule.claim)")
      } catch {
        failed += 1
        StandardOutput.line("FAILED  \(rule.claim)\n        \(error)")
        if rule.isEssential { break }
      }
      StandardOutput.flush()
    }
    StandardOutput.line("\(passedCount) passed, \(failed) failed")
    return failed == 0 ? ExitStatus.done : ExitStatus.someFailed
  }

  /// The program and its first arguments.
  private func command() throws -> [String] {
    let isBuiltIn = !program.contains("/")
    let path = isBuiltIn ? Executable.beside("reeve-driver") : URL(filePath: program).path
    guard access(path, X_OK) == 0 else {
      throw UsageError(
        "can't run \(path.quoted): \(String(cString: strerror(errno)))",
        hint: isBuiltIn ? "put reeve-driver next to reeve" : "check the path, and run `chmod +x` on the file"
      )
    }
    return isBuiltIn ? [path, program] : [path]
  }
}
