package import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire

/// Reads the complete journal from its first entry.
///
/// - Parameters:
///   - directory: A directory with `journal` and `cluster`, as a master writes it. No master may use it.
///   - body: Called with the entries of one group after the other.
/// - Throws: The error of `body`, at once. `JournalError` if a part is missing or damaged, and `Refusal` if
///   there is no cluster.
package func readWholeJournal(in directory: String, _ body: ([JournalEntry]) throws -> Void) throws {
  guard let cluster = try ClusterID.read(in: directory) else {
    throw Refusal(
      .notFound,
      "no cluster found in \(directory.quoted)",
      hint: "name the data directory of a master"
    )
  }
  let files = JournalFiles(directory: directory)
  let end = try files.check(expecting: JournalExpectation(cluster: cluster.value)) { _ in }
  var decodingQueue = OrderedParallelMap<[JournalEntry]>()
  try files.read(after: 0, through: end) { position, payload in
    try decodingQueue.add(
      bytes: payload.count,
      { try UnreadableEntry.name(position) { try decodeGroup(payload).entries } },
      take: body
    )
  }
  try decodingQueue.finish(take: body)
}
