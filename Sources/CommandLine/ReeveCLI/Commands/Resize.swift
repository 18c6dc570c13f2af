import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Resize: Command {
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

  @Argument(help: Selector.taskHelp) var selector: Selector
  @OptionGroup var size: ResizeOptions

  @OptionGroup var connection: ConnectionOptions

  func validate() throws { try selector.check() }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let selector = try await selector.resolve(client)
      var task = try await client.task(selector, details: false)
      // The task may be about to start. A new master may also have to wait for reports from its nodes.
      let end = ContinuousClock.now + .seconds(3)
      while task.isAssigned, .now < end {
        try await Task.sleep(for: .milliseconds(50))
        task = try await client.task(selector, details: false)
      }
      guard task.state == .running else {
        throw Refusal(.conflict, "\(task.fullName) isn't running", hint: "you can resize only running tasks")
      }
      let newResources = try await resize(task, client)
      StandardOutput.write(
        Resources(
          cpuMillis: newResources.cpuMillis,
          memory: newResources.memoryBytes,
          disk: newResources.diskBytes
        ).line
      )
      return ExitStatus.done
    }
  }

  private func resize(_ task: Reeve_Api_V1_Task, _ client: ClusterClient) async throws
    -> Reeve_Api_V1_Resources
  {
    let change = size.change
    let request = Reeve_Api_V1_ResizeTaskRequest.with {
      ($0.jobID, $0.taskID) = (task.jobID, task.taskID)
      if case .to(let millis) = change.cpuMillis { $0.cpus = Double(millis) / 1_000 }
      if case .by(let millis) = change.cpuMillis { $0.addedCpus = Double(millis) / 1_000 }
      if case .to(let bytes) = change.memory { $0.memoryBytes = bytes }
      if case .by(let bytes) = change.memory { $0.addedMemoryBytes = bytes }
      if case .to(let bytes) = change.disk { $0.diskBytes = bytes }
      if case .by(let bytes) = change.disk { $0.addedDiskBytes = bytes }
    }
    do {
      return try await client.change(once: change.isRelative) {
        try await $0.tasks.resizeTask(request, options: $0.options).resources
      }
    } catch let refusal as Refusal
      where refusal.code == .conflict && ["cpus", "memory", "disk"].contains(refusal.field)
    {
      // The command has one exit code for a node that is too full and for one that is too small.
      throw Refusal(.unavailable, refusal.message, hint: refusal.hint)
    }
  }
}
