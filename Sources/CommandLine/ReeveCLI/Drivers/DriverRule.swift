import Foundation

/// A part of the contract between agents and drivers, with its check.
struct DriverRule {
  let claim: String
  var needsImage = false
  /// Whether all later rules fail without this one.
  var isEssential = false
  let check: (DriverUnderTest) throws -> Void

  static var all: [DriverRule] { preparation + commands + surroundings + endings }

  private static var preparation: [DriverRule] {
    [
      DriverRule(claim: "check prints a version", isEssential: true) { driver in
        let output = try driver.call("check").expect(status: 0).output
        guard output.first?.isNewline == false else { throw BrokenRule("the first line is empty") }
      },
      DriverRule(claim: "an unknown verb exits with 64") { try $0.call("unknown-verb").expect(status: 64) },
      DriverRule(claim: "fetch prints a digest", needsImage: true, isEssential: true) { driver in
        driver.digest = try digest(from: driver)
      },
      DriverRule(claim: "a second fetch prints the same digest", needsImage: true) { driver in
        let second = try digest(from: driver)
        guard second == driver.digest else { throw BrokenRule("got \(driver.digest), and then \(second)") }
      },
      DriverRule(claim: "fetch of a missing image fails with a message", needsImage: true) { driver in
        let outcome = try driver.call("fetch", driver.image + "-that-does-not-exist")
        guard outcome.status > 0 else { throw BrokenRule("expected an exit code other than 0") }
        guard !(outcome.output + outcome.errors).isEmpty else { throw BrokenRule("it printed nothing") }
      },
    ]
  }

  private static func digest(from driver: DriverUnderTest) throws -> String {
    let line = try driver.call("fetch", driver.image).expect(status: 0).output.split(separator: "\n").last
    guard line?.wholeMatch(of: /\S+( \d+)?( id=\S+)?( new| pulled)?/) != nil else {
      throw BrokenRule("expected DIGEST [BYTES] [id=ID] [new|pulled] as the last line, got \"\(line ?? "")\"")
    }
    return String((line ?? "").prefix { $0 != " " })
  }

  private static var commands: [DriverRule] {
    [
      DriverRule(claim: "run starts the command", isEssential: true) { driver in
        try driver.run(script: "echo hello").expect(output: "hello\n")
      },
      DriverRule(claim: "run exits as the command exits") { try $0.run(script: "exit 7").expect(status: 7) },
      DriverRule(claim: "a missing command exits with 127") { driver in
        try driver.run(["command-that-does-not-exist"]).expect(status: 127)
      },
      DriverRule(claim: "arguments arrive unchanged") { driver in
        let arguments = ["", "a  b", "$HOME", "*", "'\"\\", "one\ntwo", "--help"]
        try driver.run(["sh", "-c", "printf '[%s]' \"$@\"", "sh"] + arguments)
          .expect(output: arguments.map { "[\($0)]" }.joined())
      },
      DriverRule(claim: "the three standard streams are connected") { driver in
        let outcome = try driver.run(script: "cat; echo problem >&2", .init(input: "input\n"))
        try outcome.expect(output: "input\n")
        guard outcome.errors.contains("problem\n") else { throw BrokenRule("standard error is lost") }
      },
      DriverRule(claim: "variables arrive unchanged") { driver in
        let value = "a  $(b) '\"\\\nc=d,e"
        try driver.run(
          script: "printf '[%s]' \"$FIRST\" \"${EMPTY-unset}\"",
          .init(variables: ["FIRST": value, "EMPTY": ""])
        ).expect(output: "[\(value)][]")
      },
    ]
  }

  private static var surroundings: [DriverRule] {
    [
      DriverRule(claim: "the command starts in its directory, and can write there") { driver in
        try driver.run(script: "pwd; echo result >written").expect(output: driver.work + "\n")
        guard FileManager.default.fileExists(atPath: "\(driver.work)/written") else {
          throw BrokenRule("the command's file isn't in \(driver.work)")
        }
      },
      DriverRule(claim: "a mount has its target, and can be read-only") { driver in
        let source = "\(driver.root)/with space"
        try FileManager.default.createDirectory(atPath: source, withIntermediateDirectories: false)
        try Data("content\n".utf8).write(to: URL(filePath: "\(source)/file"))
        try driver.run(
          script: "cat /new/target/file; if (: >/new/target/other); then echo writable; fi",
          .init(mounts: ["\(source)\t/new/target\tro"])
        ).expect(output: "content\n")
      },
      DriverRule(claim: "the command has the user, no capabilities and no way to new privileges") { driver in
        let script = """
          id -u; id -g
          while read -r name value; do
            case $name in CapEff: | NoNewPrivs:) echo "$name $value" ;; esac
          done </proc/self/status
          """
        try driver.run(script: script)
          .expect(output: "\(getuid())\n\(getgid())\nCapEff: 0000000000000000\nNoNewPrivs: 1\n")
      },
      DriverRule(claim: "the network is the node's, or none") { driver in
        let script = "ls -l /proc/self/ns/net"
        let ownNamespace = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/ns/net")
        for network in ["host", "none"] {
          let output = try driver.run(script: script, .init(network: network)).expect(status: 0).output
          guard output.contains(ownNamespace) == (network == "host") else {
            throw BrokenRule("the command has the wrong network namespace for \"\(network)\"")
          }
        }
      },
    ]
  }

  private static var endings: [DriverRule] {
    [
      DriverRule(claim: "signals reach the command, and run waits for its end") { driver in
        let script = """
          trap 'echo warned' USR1; trap 'echo stopping; exit 9' TERM
          echo ready; while :; do sleep 1 & wait $!; done
          """
        try driver.withTask(["sh", "-c", script]) { task, _ in
          try task.wait(forOutput: "ready")
          task.send(SIGUSR1)
          try task.wait(forOutput: "warned")
          task.send(SIGTERM)
          try task.finish().expect(status: 9)
        }
      },
      DriverRule(claim: "a command that dies of a signal is reported") { driver in
        try driver.run(script: "kill -KILL $$").expect(status: -SIGKILL, 128 + SIGKILL)
      },
      DriverRule(claim: "clean leaves no process after SIGKILL, and can be repeated") { driver in
        let marker = "\(driver.root)/survivor"
        let script = "trap '' TERM; echo ready; while [ -e \"$PWD\" ]; do sleep 1; done"
        try driver.withTask(["sh", "-c", script, marker]) { task, attempt in
          try task.wait(forOutput: "ready")
          task.stop()
          for _ in 1...2 { try driver.call("clean", attempt).expect(status: 0) }
          try task.wait(for: "the end of the command") { !hasProcess(withArgument: marker) }
        }
      },
    ]
  }

  private static func hasProcess(withArgument argument: String) -> Bool {
    ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).contains { name in
      guard Int32(name) != nil, let file = FileHandle(forReadingAtPath: "/proc/\(name)/cmdline") else {
        return false
      }
      return String(decoding: (try? file.readToEnd()) ?? Data(), as: UTF8.self).contains(argument)
    }
  }
}
