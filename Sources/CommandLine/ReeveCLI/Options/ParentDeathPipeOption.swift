import ArgumentParser
import ReeveRuntime
import ReeveModel

/// The option to end with the parent process. Programs that start clusters use it, because they may die
/// early.
struct ParentDeathPipeOption: ParsableArguments {
  @Flag(help: ArgumentHelp("Exit with the parent process", visibility: .hidden))
  var exitWithParent = false

  func follow() { if exitWithParent { ParentDeathPipe.follow() } }
}
