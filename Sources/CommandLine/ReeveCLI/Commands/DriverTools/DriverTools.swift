import ArgumentParser

struct DriverTools: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "driver",
    abstract: "Test a task driver",
    discussion: """
      Example:
        reeve driver test ./my-driver --image /srv/images/debian
      """,
    subcommands: [TestDriver.self]
  )
}
