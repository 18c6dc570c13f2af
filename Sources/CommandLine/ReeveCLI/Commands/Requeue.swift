import ArgumentParser
import Glibc
import ReeveCommandClient

struct Requeue: Command {
  static let configuration = CommandConfiguration(
    commandName: "requeue",
    abstract: "Stop running tasks, and queue them again",
    discussion: """
      Example:
        reeve requeue training  Start the running tasks of this job again

      A requeued task keeps its ID and its checkpoint, and uses no retry. Its time limit starts again. A task can \
      requeue itself. For ended tasks, use `reeve retry`.
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    // A task that requeues itself can be stopped before the answer arrives.
    if getenv("REEVE_SANDBOX") != nil { signal(SIGTERM, SIG_IGN) }
    return try await selection.execute(
      .requeue,
      output,
      nothing: "nothing to requeue: no selected task is running"
    ) {
      "requeuing \($0)"
    }
  }
}
