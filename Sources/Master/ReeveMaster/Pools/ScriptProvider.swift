import CoreFoundation
import Foundation
import Glibc
import ReeveJobFile
package import ReeveModel
import ReeveOutput
import ReeveProcess
import ReeveRuntime

/// A provider that is a program of the operator. The manual's page `reference/providers.md` has the protocol.
package struct ScriptProvider: MachineProvider {
  private let pool: MachinePool
  private let tag: String
  private let timeout: Duration

  /// - Parameters:
  ///   - pool: The pool, with the path of the script.
  ///   - tag: Distinguishes the machines of this cluster from all others.
  ///   - timeout: The script is killed after this time.
  package init(_ pool: MachinePool, tag: String, timeout: Duration = .seconds(60)) {
    self.pool = pool
    self.tag = tag
    self.timeout = timeout
  }

  package func list() async throws(ProviderFailure) -> [ListedMachine] {
    try await call(["list"]).machines()
  }

  package func start(count: Int, key: String, userData: String) async throws(ProviderFailure) -> Int {
    try await call(["start", pool.name, "\(count)", key], input: userData).started() ?? count
  }

  package func stop(_ ids: [String]) async throws(ProviderFailure) { _ = try await call(["stop"] + ids) }

  /// Rejects a pool whose script this master can't run, or whose options the script couldn't read.
  /// `path` is the start of the fields' names in errors.
  static func check(_ pool: MachinePool, at path: String) throws(Refusal) {
    if let (problem, hint) = problem(ofScript: pool.provider) {
      throw Refusal(.invalid, field: path + "provider", problem, hint: hint)
    }
    if !pool.options.isEmpty, (try? JSONParser.parse(Array(pool.options.utf8)))?.kind(0) != .object {
      throw Refusal(
        .invalid,
        field: path + "options",
        "invalid options \(pool.options.quoted)",
        hint: #"use a JSON object, such as {"zone": "a"}"#
      )
    }
  }

  private static func problem(ofScript path: String) -> (String, hint: String)? {
    var fileStatus = stat()
    guard stat(path, &fileStatus) == 0 else {
      let reason = String(cString: strerror(errno))
      return ("the master can't find \"\(path)\": \(reason)", "put the script on the machine of each master")
    }
    guard fileStatus.st_mode & S_IFMT == S_IFREG, access(path, X_OK) == 0 else {
      return ("the master can't execute \"\(path)\"", "name a script, and run `chmod +x \(path.shellWord)`")
    }
    do { try FileTrust.check(program: path, field: "") } catch { return (error.message, error.hint) }
    return nil
  }

  private func call(_ words: [String], input: String = "") async throws(ProviderFailure) -> ScriptAnswer {
    if let (problem, _) = Self.problem(ofScript: pool.provider) { throw ProviderFailure(.invalid, problem) }
    var script = HelperProgram(
      [pool.provider] + words,
      variables: scriptEnvironment,
      input: Array(input.utf8),
      timeLimit: .total(timeout),
      outputLimit: .whole(bytes: ScriptAnswer.bytesMax)
    )
    // They may be the machines.
    script.keepsBackgroundProcesses = true
    return try ScriptAnswer(await script.result(), verb: words[0], timeout: timeout)
  }

  /// The script needs the master's variables for its credentials. Those of Reeve can contain the master's own.
  private var scriptEnvironment: [String: String] {
    ProcessInfo.processInfo.environment.filter { !$0.key.hasPrefix("REEVE_") }.merging([
      "REEVE_POOL": pool.name,
      "REEVE_POOL_TAG": tag,
      "REEVE_POOL_CPUS": Amounts.cpus(pool.resources.cpuMillis),
      "REEVE_POOL_MEMORY": "\(pool.resources.memory)",
      "REEVE_POOL_OPTIONS": pool.options.isEmpty ? "{}" : pool.options,
    ]) { $1 }
  }
}
