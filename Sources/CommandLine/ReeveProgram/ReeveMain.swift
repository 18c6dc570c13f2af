import ReeveCLI

/// The program `reeve`.
@main enum ReeveMain {
  static func main() async { await CommandProcess.reeve() }
}
