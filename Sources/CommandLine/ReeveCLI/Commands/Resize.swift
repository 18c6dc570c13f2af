import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Resize: Verb {
  static let configuration = CommandConfiguration(
    commandName: "resize",
    abstract: "Change the resources of a running task",
    discussion: """
      Examples:
        reeve resize train --memory +2GiB  Give the task more memory
        reeve resize train --cpus 4        Set its CPUs

      The task stays on its node, so it can get only free resources of that node. The next attempt starts \
      with the original request.
      """
  )

  @Argument(help: Selector.taskHelp) var what: Selector
  @OptionGroup var size: ResizeOptions

  @OptionGroup var connection: ConnectionOptions

  func validate() throws { try what.check() }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let selector = try await what.resolve(client)
      var task = try await client.task(selector, details: false)
      // The task may be about to start. A new master may also have to wait for reports from its nodes.
      let end = ContinuousClock.now + .seconds(3)
      while task.state == .assigned, .now < end {
        try await Task.sleep(for: .milliseconds(50))
        task = try await client.task(selector, details: false)
      }
      guard task.state == .running else {
        throw Refusal(.conflict, "\(task.fullName) isn't running", hint: "you can resize only running tasks")
      }
      StandardOutput.write(try await client.resize(task, size.change).line)
      return ExitStatus.done
    }
  }
}
