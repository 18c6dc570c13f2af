import ReeveJobFile
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Scripts for Slurm: resources") struct SlurmAllocationTests {
  private func allocation(_ options: String) throws -> SlurmAllocation {
    try Script.read(Array("#!/bin/sh\n#SBATCH \(options)\n".utf8)).directives.slurmRequest().allocation
  }

  private func refusal(_ options: String) throws -> String {
    try #require(throws: Refusal.self) { try allocation(options) }.text
  }

  @Test(
    arguments: [
      ("", nil), ("--exclusive", nil), ("-n 4", 4_000), ("-N 1 -n 4 -c 2", 8_000),
      ("--ntasks-per-node=8 --nodes=1-2", 8_000), ("--tasks-per-node=8 -c 2", 16_000),
      ("--gpus=2 --ntasks-per-gpu=2", 4_000), ("--mincpus=3 -c 2", 3_000),
      ("--gpus=2 --cpus-per-gpu=3", 6_000), ("--nodes=1 --ntasks=4 --ntasks-per-node=1", 4_000),
    ] as [(String, Int64?)]
  )
  func `a script gets the CPUs of all its processes`(options: String, cpuMillis: Int64?) throws {
    #expect(try allocation(options).cpuMillis == cpuMillis)
  }

  @Test(
    arguments: [
      ("--gres=gpu:2", 2, ""), ("--gres=gpu", 1, ""), ("--gres=gres/gpu:a100:2", 2, "gpu=a100"),
      ("-G 3", 3, ""), ("--gpus=A100:3", 3, "gpu=A100,a100"), ("--gpus-per-node=1:a100", 1, "gpu=a100"),
      ("--gpus-per-task=2 -n 3", 6, ""), ("--gres=gpu:4 --gpus-per-node=4", 4, ""), ("--gres=none", 0, ""),
      ("-N 2 --gpus=7", 4, ""), ("-N 2 --gres=gpu:3", 3, ""), ("-N 2 -n 4 --gpus-per-task=1", 2, ""),
    ] as [(String, Int64, String)]
  )
  func `GPUs are a custom resource, and their type is a constraint`(
    options: String,
    count: Int64,
    constraint: String
  ) throws {
    let allocation = try allocation(options)
    #expect(allocation.gpus == count)
    #expect(allocation.constraints.map(\.text).joined() == constraint)
  }

  @Test func `other resources and licences are custom resources, too`() throws {
    let allocation = try allocation("--gres=gpu:v100:1,nvme:100 --licenses=matlab@site:2,ansys")
    #expect(allocation.units == ["gpu": 1, "nvme": 100, "matlab": 2, "ansys": 1])
    #expect(allocation.constraints.map(\.text) == ["gpu=v100"])
  }

  @Test(
    arguments: [
      ("-C haswell", "haswell=yes"), ("-C 'ib&haswell'", "haswell=yes ib=yes"), ("-C gpu=a100", "gpu=a100"),
      ("-w n1", "node=n1"), ("-x 'a[08-10,12]-x,b'", "node!=a08-x,a09-x,a10-x,a12-x,b"),
    ] as [(String, String)]
  )
  func `features and names of nodes are constraints`(options: String, constraints: String) throws {
    #expect(try allocation(options).constraints.map(\.text).joined(separator: " ") == constraints)
  }

  @Test(arguments: ["--exclusive", "--exclusive=user", "--mem=0", "--mem-per-cpu=0 -c 4"])
  func `all memory of a node means a node for the script`(options: String) throws {
    let allocation = try allocation(options)
    #expect(allocation.needsWholeNode && allocation.memoryBytes(cpuMillis: 4_000) == nil)
  }

  @Test(
    arguments: [
      ("-N 2", 2, "1(x2)", nil), ("--nodes=4-8 -c 2", 4, "1(x4)", 2_000), ("-N 3 -n 7", 3, "3,2(x2)", 3_000),
      ("-n 32 --ntasks-per-node=8", 4, "8(x4)", 8_000),
      ("-N 2-9 -n 6 --ntasks-per-node=2", 3, "2(x3)", 2_000),
      ("-w 'n[1-3]'", 3, "1(x3)", nil), ("-N 2 -w 'n[1-3]'", 2, "1(x2)", nil),
      ("-N 4 -n 2", 2, "1(x2)", 1_000),
    ] as [(String, Int64, String, Int64?)]
  )
  func `processes are divided among the nodes`(options: String, nodes: Int64, list: String, cpuMillis: Int64?)
    throws
  {
    let allocation = try allocation(options)
    let told = try variables(options)
    #expect(allocation.nodes == nodes && allocation.cpuMillis == cpuMillis)
    #expect(told["SLURM_TASKS_PER_NODE"] == list && told["SLURM_NNODES"] == "\(nodes)")
  }

  @Test(
    arguments: [
      ("-n 8", [2, 3, 4, 8]), ("-n 8 -N 2-3", [3]), ("-n 8 -N 1", []), ("-n 8 --ntasks-per-node=4", []),
      ("-n 8 -w n1", []), ("-c 8", []),
    ] as [(String, [Int64])]
  )
  func `only a script that leaves it open can get more nodes`(options: String, counts: [Int64]) throws {
    #expect(try allocation(options).largerNodeCounts == counts)
  }

  @Test(
    arguments: [
      ("-N x", #"-N: invalid number of nodes "x"; use a form"#),
      ("-N 0", #"-N: invalid number of nodes "0";"#), ("-N 3-2", #"-N: invalid number of nodes "3-2";"#),
      ("--nodes=", #"--nodes: invalid number of nodes "";"#),
      ("-N 3 -w n1", "-w: the script needs 3 nodes, but the list has 1;"),
      ("--gres=gpu:1:2", #"--gres: invalid resource "gpu:1:2";"#),
      ("--gres=:2", #"--gres: invalid resource name "2";"#),
      ("--gpus=", "--gpus: the number is missing; add a number, such as 2"),
      ("--licenses=a|b", #"--licenses: alternative licences in "a|b" aren't supported;"#),
      ("-C 'a|b'", #"-C: alternative features in "a|b" aren't supported;"#),
      ("-x 'n[3-1]'", #"-x: invalid node list "n[3-1]";"#), ("-x n[1", #"-x: invalid node list "n[1";"#),
      ("--bb=x", "--bb: not supported; copy the files in the script instead"),
      ("hetjob", "hetjob: heterogeneous jobs aren't supported;"),
    ] as [(String, String)]
  )
  func `a wrong value is refused with the option`(options: String, reason: String) throws {
    let message = try refusal(options)
    #expect(message.hasPrefix("line 2: #SBATCH \(reason)"), "\(message)")
  }

  private func variables(
    _ options: String,
    cpuMillis: Int64? = nil
  ) throws -> [String: String] {
    let allocation = try allocation(options)
    var job = JobSpec(id: JobID("n-2"), name: "train", user: "ann")
    job.templates = [TaskTemplate(resources: Resources(cpuMillis: cpuMillis ?? 2_500, memory: 4 << 30))]
    job.templates[0].memoryLimit = 4 << 30
    job.templates[0].placement.isExclusive = allocation.needsWholeNode
    let variables = slurmVariables(
      of: job,
      allocation,
      replacesCPUs: cpuMillis != nil,
      directory: "/home/ann"
    )
    #expect(variables.map(\.name) == variables.map(\.name).sorted())
    return Dictionary(uniqueKeysWithValues: variables.map { ($0.name, $0.value) })
  }

  @Test func `variables of Slurm have the values of Reeve`() throws {
    let told = try variables("-c 3")
    #expect(told["SLURM_JOB_ID"] == "%{SLURM_JOB_ID}" && told["SLURM_JOB_NAME"] == "train")
    #expect(told["SLURM_CPUS_ON_NODE"] == "3" && told["SLURM_CPUS_PER_TASK"] == "3")
    #expect(told["SLURM_MEM_PER_NODE"] == "4096" && told["SLURM_SUBMIT_DIR"] == "/home/ann")
    // The node knows how many it has.
    #expect(try variables("--exclusive")["SLURM_CPUS_ON_NODE"] == nil)
    #expect(try variables("-n 2", cpuMillis: 8_000)["SLURM_CPUS_PER_TASK"] == "4")
    #expect(try variables("--gpus=2")["SLURM_GPUS_ON_NODE"] == "2")
  }

  @Test func `a resized script has the variables of a submission with its new request`() throws {
    var template = TaskTemplate(resources: Resources(cpuMillis: 2_500, memory: 4 << 30))
    template.nodes = 2
    template.memoryLimit = 4 << 30
    template.environment = try variables("-N 2 -n 3").map { .init(name: $0.key, value: $0.value) }
    func told(after change: ResourceChange) -> [String: String] {
      Dictionary(uniqueKeysWithValues: template.resized(by: change).environment.map { ($0.name, $0.value) })
    }
    let submitted = try variables("-N 2 -n 3", cpuMillis: 8_000)
    #expect(told(after: ResourceChange(cpuMillis: .to(8_000))) == submitted)
    let grown = told(after: ResourceChange(memory: .by(1 << 30)))
    #expect(grown["SLURM_MEM_PER_NODE"] == "5120" && grown["SLURM_CPUS_PER_TASK"] == nil)
    #expect(told(after: ResourceChange(memory: .to(0)))["SLURM_MEM_PER_NODE"] == nil)
  }

  @Test func `the number of processes is only set if the script requests it`() throws {
    let silent = try variables("-c 3 --gpus=2")
    #expect(silent["SLURM_NTASKS"] == nil && silent["SLURM_NPROCS"] == nil)
    #expect(silent["SLURM_NTASKS_PER_NODE"] == nil && silent["SLURM_TASKS_PER_NODE"] == "1")
    #expect(try variables("-n 4")["SLURM_NTASKS"] == "4")
    let perNode = try variables("--ntasks-per-node=2")
    #expect(perNode["SLURM_NTASKS"] == "2" && perNode["SLURM_NTASKS_PER_NODE"] == "2")
  }
}
