import ReeveRuntime
import Glibc
import ReeveModel

/// The program `reeve-lab`, which runs the commands `bench`, `simulate` and `workflow`.
///
/// This program is separate because few users need it, and building it takes a minute.
enum LabProgram {
  private static let commandNames: Set = ["bench", "simulate", "workflow"]

  /// Replaces this process by `reeve-lab` if the words are one of its commands, or ask for help with one.
  ///
  /// Call this on the main thread. Other threads block signals, and the new program would inherit that.
  /// - Throws: `MissingProgram` if it can't be started.
  static func start(for words: [String]) throws(MissingProgram) {
    guard let commandName = words.first == "help" ? words.dropFirst().first : words.first,
      commandNames.contains(commandName)
    else {
      return
    }
    let path = Executable.beside("reeve-lab")
    execv(path, CommandLine.unsafeArgv)
    throw MissingProgram(path: path, commandName: commandName, reason: errno)
  }
}

/// A part of Reeve that isn't installed.
struct MissingProgram: HintedError {
  let path: String
  let commandName: String
  /// The value of `errno`.
  let reason: Int32

  var message: String {
    "can't start \(path.quoted), which `reeve \(commandName)` needs: \(String(cString: strerror(reason)))"
  }

  var hint: String {
    "install the package or archive reeve-lab, or build it in a checkout with `Scripts/package`"
  }
}
