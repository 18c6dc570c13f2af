/// All limits on input from users and other processes. Sums of valid values never overflow.
package enum Limits {
  /// Length of a job ID.
  package static let jobIDBytes = 64
  /// Length of names of tasks, jobs, users, labels, attributes and environment variables.
  package static let nameBytes = 256
  /// Tasks per job.
  package static let tasks = 10_000_000
  /// The largest array index.
  package static let arrayIndex: UInt32 = 2_000_000_000
  /// Automatic retries per task.
  package static let retries: UInt16 = 1_000
  /// The longest delay before a retry that doubling can reach.
  package static let retryDelay = TimeSpan.seconds(300)
  /// Attributes per node, besides node and rack.
  package static let attributes = 64
  /// Constraints per task, and values per constraint.
  package static let constraints = 16
  package static let constraintValues = 1_000
  /// Length of the name of an image, and of a driver.
  package static let imageBytes = 1_024
  package static let driverBytes = 64
  /// Mounts per task. Drivers get all of them in one variable.
  package static let mounts = 64
  /// The nodes of one task. Their names must fit into one environment variable.
  package static let gangNodes = 4_096
  /// The copies of a command on one node. Each needs several file descriptors.
  package static let ranksPerNode = 1_024
  /// Images that a node reports. It reports the most recently used ones.
  package static let nodeImages = 256
  /// Inputs per task, and outputs per task.
  package static let dataNames = 10_000
  /// Inputs with wildcards per task. The master compares each with all outputs of the task's dependencies.
  package static let inputPatterns = 100
  /// Total size of the records of a task's files, which travel with its result. About 40,000 files fit.
  package static let writtenFileBytes = 2 << 20
  /// Total size of a task's output values with their keys.
  package static let outputBytes = 4_096
  /// Jobs and tasks that one request can name, and ranges of array indices in them.
  package static let selectors = 100_000
  /// Total size of the outputs that a task refers to.
  ///
  /// Linux accepts about as much for the arguments and environment of a program.
  package static let referredBytes = 2 << 20
  /// Kinds of custom resources per task and per node.
  package static let unitKinds = 16
  /// Amount of one custom resource, and number of its IDs.
  package static let units: Int64 = 1_000_000
  package static let unitIDs = 1_024
  /// The times for which a framework can keep an offer that others need. They end before the offer expires.
  package static let answerTime = TimeSpan.seconds(1)...TimeSpan.seconds(20)
  /// A silent framework that gets the whole cluster still leaves others 90 % of that minute.
  package static let defaultAnswerTimeMax = TimeSpan.seconds(5)
  /// A million cores, in thousandths of a core.
  package static let cpuMillis: Int64 = 1_000_000_000
  /// The least memory that a process needs. Smaller values usually lack a unit.
  package static let leastMemory: Int64 = 1 << 20
  /// Largest amount of memory or disk: 1 EiB.
  package static let bytes: Int64 = 1 << 60
  /// Ten years.
  package static let timeLimit = TimeSpan.seconds(3_650 * 86_400)
  package static let grace = TimeSpan.seconds(3_600)
  /// Nodes that one command can move to another rack.
  package static let movedNodes = 100
  /// Nodes per rack, for nodes that don't name one.
  package static let rackSize = 1...10_000
  package static let defaultRackSize = 40
  /// Silence after which a node is lost. A false loss may cost hours of work, a late one only seconds.
  package static let defaultNodeTimeout = TimeSpan.seconds(30)
  package static let nodeTimeout = TimeSpan.seconds(1)...TimeSpan.seconds(86_400)
  /// Number of lost nodes after which a task fails.
  package static let nodeLosses: ClosedRange<UInt8> = 1...100
  package static let defaultNodeLosses: UInt8 = 3
  /// Time for which files of finished jobs are kept.
  package static let fileRetention = TimeSpan.seconds(1)...TimeSpan.seconds(3_650 * 86_400)
  package static let defaultFileRetention = TimeSpan.seconds(30 * 86_400)
  package static let priority: ClosedRange<Int32> = -1_000_000...1_000_000
  /// Longest path on Linux (`PATH_MAX` without its NUL).
  package static let pathBytes = 4_095
  /// Longest argument or variable on Linux (`MAX_ARG_STRLEN` without its NUL).
  package static let argumentBytes = 131_071
  /// Total size of a task's arguments and variables. Linux never accepts more (`_STK_LIM / 4 * 3`).
  package static let commandBytes = 6 << 20
  /// Size of a template on the wire without its standard input, because racks and nodes get it in one
  /// message.
  package static let templateBytes = 16 << 20
  /// Standard input that is stored with a job, because the master keeps it in memory.
  package static let inputBytes = 16 << 20
  /// Files that are sent with a job. Larger data should be on the nodes already.
  package static let uploadBytes: Int64 = 100 << 20
  /// An archive with one such file and its name.
  package static let archiveBytes = uploadBytes + 1 << 20
  /// Labels per job or task, because lists of jobs show all of them.
  package static let labels = 64
}

// Limits for messages of other processes.
extension Limits {
  /// Any amount: bytes, thousandths of a core, microseconds.
  package static let amounts = 0...bytes
  /// Free amounts. They can be negative because a node may return smaller than its running tasks.
  package static let freeAmounts = -bytes...bytes
  /// Amounts of one node, up to 1 PiB. The sum over 1,000 nodes then stays in range.
  package static let nodeAmounts: ClosedRange<Int64> = 0...1 << 50
  package static let nodeFreeAmounts: ClosedRange<Int64> = -1 << 50...1 << 50
  /// Bits of a counter or an ID. The sum of two such numbers fits an `Int`.
  package static let numberBits = 62
  /// Tasks per state in one job.
  package static let count: UInt64 = 1 << 48
  /// Terms, because each attempt ID has 24 bits for its term.
  package static let terms: Range<UInt32> = 0..<1 << 24
  /// Bytes of a message or of an output tail.
  package static let tail = 64 << 10
  /// Bytes that an agent sends from the end of each output stream. A shorter tail is the whole stream.
  package static let storedTail = 4 << 10
}
