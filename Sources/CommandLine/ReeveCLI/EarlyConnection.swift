import ReeveClient
import Synchronization

/// Connects to the cluster while the command line is parsed. Each takes about a quarter of a short command.
enum EarlyConnection {
  private typealias Opening = (task: Task<ReeveClient?, Never>, start: ContinuousClock.Instant)
  private static let opening = Mutex<Opening?>(nil)

  /// An older connection isn't used. The cluster may have restarted while the command waited for its input.
  private static let ageMax = Duration.milliseconds(100)

  /// Commands that scripts run often.
  private static let commandNames = ["logs", "ps", "run", "submit", "wait"]
  private static let offlineOptions = ["--dry-run", "--help", "-h"]

  /// Starts to connect if these words will need the cluster.
  static func begin(for words: [String]) {
    guard let commandName = words.first, commandNames.contains(commandName),
      !words.contains(where: offlineOptions.contains)
    else { return }
    // Only the parser can tell which cluster this option names.
    if words.contains(where: { $0.utf8.starts(with: "--cluster".utf8) }) { return }
    let task = Task<ReeveClient?, Never> {
      guard let cluster = try? ClusterAddress.find() else { return nil }
      let client = ReeveClient(cluster)
      client.connect()
      return client
    }
    opening.withLock { $0 = (task, .now) }
  }

  /// Returns the client once. `nil`: there is none, it is too old, or no cluster was found.
  static func takeClient() async -> ReeveClient? {
    let earlyOpening = opening.withLock { opening -> Opening? in opening.take() }
    guard let earlyOpening, let client = await earlyOpening.task.value else { return nil }
    if ContinuousClock.now - earlyOpening.start < ageMax { return client }
    client.close()
    return nil
  }
}
