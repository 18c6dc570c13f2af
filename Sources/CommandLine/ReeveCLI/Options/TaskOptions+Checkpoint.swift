import ReeveModel

extension TaskOptions {
  /// Creates the checkpoint rule from `--checkpoint` and its companions. `nil`: no checkpoints.
  func checkpointRule() throws -> CheckpointRule? {
    guard let checkpoint else {
      guard checkpointEvery == nil, checkpointWarn == nil else {
        throw UsageError(
          "--checkpoint-every and --checkpoint-warn need --checkpoint",
          hint: "name the directory to save, such as --checkpoint state"
        )
      }
      return nil
    }
    return CheckpointRule(
      directory: DeclaredPath.directory(checkpoint),
      interval: checkpointEvery ?? CheckpointRule.defaultInterval,
      warning: try checkpointWarn.map { text throws(Refusal) in
        try TimeWarning.parse(text, field: "--checkpoint-warn")
      }
    )
  }
}
