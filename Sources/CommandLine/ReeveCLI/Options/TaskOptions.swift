import ArgumentParser
import ReeveJobFile
import ReeveModel

/// Options of a task on the command line.
struct TaskOptions: ParsableArguments {
  @Option(
    name: [.customShort("J"), .long],
    help: ArgumentHelp(
      "Name of the job (default: the name of the command)",
      discussion: "With --job, the name of the new task."
    )
  )
  var name: String?

  @Option(
    help: ArgumentHelp(
      "Job ID (default: a number)",
      discussion: """
        Each ID is accepted only once. With --job, the ID of the addition, which you can safely repeat.
        """
    )
  )
  var id: String?

  @Option(
    name: [.customShort("c", allowingJoined: true), .long],
    help: ArgumentHelp("CPUs for each task, such as 2 or 0.5 (default: 1)", valueName: "n"),
    transform: Self.cpuMillis
  )
  var cpus: Int64?

  @Option(
    name: [.customShort("m"), .long],
    help: ArgumentHelp(
      "Memory for each task, and its limit, such as 512MiB",
      discussion: "Without this option, 64MiB are reserved, and the task has no limit.",
      valueName: "size"
    ),
    transform: Self.bytes
  )
  var memory: Int64?

  @Option(
    help: ArgumentHelp("Let the memory grow up to this size if the task needs more", valueName: "size"),
    transform: Self.bytes
  )
  var memoryMax: Int64?

  @Option(
    help: ArgumentHelp("Disk space for each task, and its limit, such as 10GiB", valueName: "size"),
    transform: Self.bytes
  )
  var disk: Int64?

  @Option(
    name: .customLong("constraint"),
    help: ArgumentHelp(
      "Use only nodes with this attribute (repeatable)",
      discussion: "For example: gpu=a100, zone=a,b or zone!=c.",
      valueName: "rule"
    )
  )
  var constraints: [String] = []

  @Option(
    help: ArgumentHelp(
      "Wait briefly for nodes with this attribute (repeatable)",
      discussion: "For example: node=a,b, rack=west or node=%{value}.",
      valueName: "rule"
    )
  )
  var prefer: [String] = []

  @Option(help: ArgumentHelp("GPUs, such as 2, or a fraction of one, such as 0.25", valueName: "n"))
  var gpus: String?

  @Option(
    name: .customLong("resource"),
    help: ArgumentHelp("Custom resource, such as licence=2 (repeatable)", valueName: "name=count")
  )
  var units: [String] = []

  @Flag(help: "Use a whole node")
  var exclusive = false

  @Option(
    name: [.customShort("N", allowingJoined: true), .long],
    help: ArgumentHelp(
      "Run on this many nodes at once (default: 1)",
      discussion: "Resources and constraints apply to each node.",
      valueName: "n"
    )
  )
  var nodes: Int?

  @Option(
    help: ArgumentHelp(
      "Start this many ranks of the command on each node",
      discussion: "Without this option, the command runs once, on the first node.",
      valueName: "n"
    )
  )
  var perNode: Int?

  @Flag(help: "Wait for nodes in one rack (default: as few racks as possible)")
  var sameRack = false

  @Option(
    help: ArgumentHelp("Run at most one task of this group on each node", valueName: "group")
  )
  var apart: String?

  @Option(help: ArgumentHelp("Keep the group apart by node or by rack (default: node)", valueName: "domain"))
  var apartBy: FailureDomain?

  @Option(help: ArgumentHelp("Rule for choosing the node (default: see `reeve policy`)", valueName: "rule"))
  var placement: PlacementRule?

  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("Priority; a larger number is more urgent (default: 0)", valueName: "n")
  )
  var priority: Int32?

  @Option(
    name: [.customShort("t"), .long],
    help: "Time limit, such as 90s, 10m or 1:00:00 (default: unlimited)",
    transform: Self.span
  )
  var time: TimeSpan?

  @Option(
    help: ArgumentHelp(
      "Desired end, as a time after the submission",
      discussion: "It counts if the criteria of the policy `priority` have the term `deadline`.",
      valueName: "time"
    ),
    transform: Self.span
  )
  var deadline: TimeSpan?

  @Option(
    help: ArgumentHelp("Earliest start, such as 18:30, 2026-12-24T18:30 or now+2h", valueName: "time"),
    transform: Self.begin
  )
  var begin: WallTime?

  @Option(
    help: ArgumentHelp("Grace period between SIGTERM and SIGKILL (default: 5s)", valueName: "time"),
    transform: Self.span
  )
  var grace: TimeSpan?

  @Option(
    help: ArgumentHelp("Action if the task's node is lost (default: requeue)", valueName: "action")
  )
  var onNodeLoss: NodeLossChoice?

  @Option(
    name: [.customShort("e"), .customLong("env")],
    help: ArgumentHelp(
      "Set a variable, or pass on your shell's value (repeatable)",
      valueName: "name[=value]"
    )
  )
  var environment: [String] = []

  @Flag(
    help: ArgumentHelp(
      "Pass on all variables and exported functions",
      discussion: """
        Without this option, tasks get PATH, the locale, and the variables of Python and Conda.
        """
    )
  )
  var envAll = false

  @Option(
    name: .customLong("secret"),
    help: ArgumentHelp("Set a variable from `reeve secret` (repeatable)", valueName: "name")
  )
  var secrets: [String] = []

  @Option(
    name: .customLong("label"),
    help: ArgumentHelp("Label of the job (repeatable)", valueName: "name=value")
  )
  var labels: [String] = []

  @Option(help: ArgumentHelp("Use the share of this role (default: your default role)", valueName: "name"))
  var role: String?

  @Option(help: ArgumentHelp("Keep a note with the job, which all users can read", valueName: "text"))
  var comment: String?

  @OptionGroup var messages: NotifyOptions

  @Option(
    name: [.customShort("C"), .long],
    help: ArgumentHelp(
      "Start in this directory (default: the current one)",
      discussion: "With --input, --output or --checkpoint, the default is an empty directory.",
      valueName: "dir"
    )
  )
  var directory: String?

  @Flag(help: "Start in an empty directory")
  var sandbox = false

  @Option(
    help: ArgumentHelp(
      "Write standard output to this file on the node",
      discussion: "For example: logs/%{index}.txt.",
      valueName: "file"
    )
  )
  var stdout: String?

  @Option(help: ArgumentHelp("Write standard error to this file on the node", valueName: "file"))
  var stderr: String?

  @Flag(help: "Append to the files of --stdout and --stderr")
  var appendOutput = false

  @Option(
    help: ArgumentHelp(
      "Start after JOB or JOB/TASK has completed (repeatable)",
      discussion: """
        Add :failed or :ended for another condition. Add :each to connect two arrays task by task.
        """,
      valueName: "job"
    )
  )
  var after: [String] = []

  @Option(help: ArgumentHelp("Number of retries if the task fails (default: 0)", valueName: "n"))
  var retries: UInt16?

  @Option(
    help: ArgumentHelp(
      "Time before the first retry (default: 1s)",
      discussion: "It doubles with each retry, up to 5m.",
      valueName: "time"
    ),
    transform: Self.span
  )
  var retryDelay: TimeSpan?

  @Option(
    help: ArgumentHelp(
      "Retry only after these exit codes or reasons (default: any)",
      discussion: "For example: 75,out-of-memory.",
      valueName: "codes"
    )
  )
  var retryOn: String?

  @Option(
    help: ArgumentHelp("Send a signal before the time limit, such as USR1@60s", valueName: "signal@time")
  )
  var warn: String?

  @Option(
    help: ArgumentHelp("Save this directory of the sandbox for the next attempt", valueName: "path")
  )
  var checkpoint: String?

  @Option(
    help: ArgumentHelp("Time between two checkpoints (default: 10m)", valueName: "time"),
    transform: Self.span
  )
  var checkpointEvery: TimeSpan?

  @Option(
    help: ArgumentHelp("Send a signal before each checkpoint, such as USR1@10s", valueName: "signal@time")
  )
  var checkpointWarn: String?

  @Flag(help: "Don't start before `reeve release`")
  var hold = false

  @Flag(
    help: "Queue the job even if no current node can run it"
  )
  var allowPending = false

  @Option(
    name: .customLong("input"),
    help: ArgumentHelp(
      "Put a file of another job into the sandbox (repeatable)",
      discussion: "You can also name s3://BUCKET/KEY or s3://BUCKET/PREFIX/.",
      valueName: "job:path"
    )
  )
  var inputs: [String] = []

  @Option(
    name: .customLong("output"),
    help: ArgumentHelp("Keep files for other tasks, such as '*.png' (repeatable)", valueName: "path")
  )
  var outputs: [String] = []

  @Option(
    help: ArgumentHelp(
      "Run in a container with this image, such as python:3.13",
      discussion: "Without a command, the image's own command runs.",
      valueName: "image"
    )
  )
  var image: String?

  @Option(help: ArgumentHelp("Driver for the container, such as docker (default: any)", valueName: "name"))
  var driver: String?

  @Option(
    name: .customLong("mount"),
    help: ArgumentHelp(
      "Show a path of the node in the container (repeatable)",
      discussion: "Write SOURCE[:TARGET][:ro], such as /data or /data:/mnt:ro.",
      valueName: "path"
    )
  )
  var mounts: [String] = []

  @Option(help: ArgumentHelp("Network of the container (default: host)", valueName: "mode"))
  var network: ContainerNetwork?

  @Option(help: ArgumentHelp("When to pull the image (default: missing)", valueName: "policy"))
  var pull: PullPolicy?

  /// The options that describe a single task. Job files have keys instead of them.
  static var ofTask: [TaskOption] {
    [
      .init("--cpus", \.cpus), .init("--memory", \.memory), .init("--memory-max", \.memoryMax),
      .init("--disk", \.disk), .init("--constraint", \.constraints), .init("--prefer", \.prefer),
      .init("--placement", \.placement), .init("--gpus", \.gpus), .init("--resource", \.units),
      .init("--exclusive", \.exclusive), .init("--apart", \.apart), .init("--apart-by", \.apartBy),
      .init("--nodes", \.nodes), .init("--per-node", \.perNode), .init("--same-rack", \.sameRack),
      .init("--priority", \.priority, isForFiles: true), .init("--time", \.time),
      .init("--deadline", \.deadline),
      .init("--begin", \.begin, isForFiles: true),
      .init("--grace", \.grace), .init("--on-node-loss", \.onNodeLoss),
      .init("--env", \.environment, isForFiles: true), .init("--env-all", \.envAll, isForFiles: true),
      .init("--secret", \.secrets, isForFiles: true),
      .init("--directory", \.directory), .init("--sandbox", \.sandbox, isForFiles: true),
      .init("--stdout", \.stdout), .init("--stderr", \.stderr), .init("--append-output", \.appendOutput),
      .init("--after", \.after, joins: false, isForFiles: true), .init("--retries", \.retries),
      .init("--retry-delay", \.retryDelay), .init("--retry-on", \.retryOn),
      .init("--warn", \.warn), .init("--checkpoint", \.checkpoint),
      .init("--checkpoint-every", \.checkpointEvery), .init("--checkpoint-warn", \.checkpointWarn),
      .init("--input", \.inputs), .init("--output", \.outputs),
      .init("--image", \.image), .init("--driver", \.driver), .init("--mount", \.mounts),
      .init("--network", \.network), .init("--pull", \.pull),
    ]
  }

  private static func cpuMillis(_ text: String) throws -> Int64 { try Quantity.cpuMillis(text, field: "") }
  private static func bytes(_ text: String) throws -> Int64 { try Quantity.bytes(text, field: "") }
  static func span(_ text: String) throws -> TimeSpan { try Quantity.duration(text, field: "") }
  static func begin(_ text: String) throws -> WallTime { try BeginTime.parse(text, field: "") }
}

extension NodeLossChoice: ExpressibleByArgument {
  package init?(argument: String) { self.init(word: argument) }
  package static var allValueStrings: [String] { allCases.map(\.word) }
}
