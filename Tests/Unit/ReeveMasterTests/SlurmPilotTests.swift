import ReeveMaster
import ReeveModel
import Testing

@Suite("Provider slurm: options and errors") struct SlurmPilotTests {
  private func pool(_ options: String, gpus: Int64 = 0) -> MachinePool {
    var pool = MachinePool(
      name: "p",
      provider: "slurm",
      resources: Resources(cpuMillis: 8_000, memory: 1_000_000_000)
    )
    pool.lifetime = .seconds(3_601)
    pool.options = options
    if gpus > 0 { pool.units = [CustomResourceAmount("gpu", gpus)] }
    return pool
  }

  private func arguments(_ options: String) throws -> [String] {
    try SlurmPilot(pool(options, gpus: 2), home: "/home/ada").arguments(jobName: "n")
  }

  @Test func `the request is rounded up, and has the options`() throws {
    #expect(
      try arguments(#"{"account": "physics", "qos": "long", "constraint": "a|b", "gpuType": "a100"}"#) == [
        "--account=physics", "--qos=long", "--constraint=a|b", "--mem=954M", "--gres=gpu:a100:2",
        "--parsable",
        "--no-requeue", "--nodes=1", "--ntasks=1", "--job-name=n", "--cpus-per-task=8", "--time=61",
        "--chdir=/home/ada/.local/state/reeve-pilots",
        "--output=/home/ada/.local/state/reeve-pilots/p-%j.log",
      ]
    )
  }

  @Test func `the user's requests of memory and GPUs replace those of Reeve`() throws {
    let words = try arguments(#"{"arguments": ["--mem-per-cpu=2G", "--gpus-per-node=2"]}"#)
    #expect(words.prefix(3) == ["--mem-per-cpu=2G", "--gpus-per-node=2", "--parsable"])
  }

  @Test(arguments: [
    ("partiton", #""a""#), ("partition", #""a b""#), ("partition", "[]"), ("gpuType", #""a100""#),
    ("logs", #""logs""#), ("data", #""/scratch/$USER""#), ("arguments", #"["-p", "a"]"#),
    ("arguments", #""--mem 2G""#), ("arguments", #"["--time=5"]"#), ("arguments", #"["--job-name=x"]"#),
    ("arguments", #"["--qos=a"], "qos": "b""#),
  ])
  func `an invalid option is rejected with its field`(key: String, value: String) {
    let refusal = #expect(throws: Refusal.self) { try SlurmPilot(pool("{\"\(key)\": \(value)}"), home: "/") }
    #expect(refusal?.field == "options.\(key)")
  }

  @Test func `a pool needs a time and whole CPUs`() {
    var endless = pool("")
    var partial = pool("")
    endless.lifetime = nil
    partial.resources.cpuMillis = 1_500
    #expect(#expect(throws: Refusal.self) { try SlurmPilot(endless, home: "/") }?.field == "time")
    #expect(#expect(throws: Refusal.self) { try SlurmPilot(partial, home: "/") }?.field == "cpus")
  }

  /// The real Slurm of the other tests has no accounting. These texts are those of its library.
  @Test(arguments: [
    (ProviderFailure.FailureClass.quota, "QOSMaxSubmitJobPerUserLimit\nJob violates accounting/QOS policy"),
    (.invalid, "QOSMaxWallDurationPerJobLimit\nJob violates accounting/QOS policy"),
    (.denied, "Invalid account or account/partition combination specified"),
    (.denied, "User's group not permitted to use this partition"),
    (.invalid, "Invalid qos specification"), (.invalid, "More processors requested than permitted"),
    (.capacity, "Required node not available (down, drained or reserved)"),
    (.busy, "Unable to create job record, try again"), (.failed, "Socket timed out on send/recv operation"),
  ])
  func `errors of Slurm get their class`(cause: ProviderFailure.FailureClass, text: String) {
    let failure = ProviderFailure(slurmCommand: "sbatch", errors: "sbatch: error: \(text)\n")
    #expect(failure == ProviderFailure(cause, "`sbatch` failed: \(text.replacing("\n", with: "; "))"))
  }

  @Test func `a master without Slurm says so`() async throws {
    let provider = try SlurmProvider(pool(""), tag: "0", environment: ["PATH": "/nowhere"])
    await #expect(throws: ProviderFailure(.invalid, "`squeue` isn't in the PATH of the master")) {
      try await provider.list()
    }
  }
}
