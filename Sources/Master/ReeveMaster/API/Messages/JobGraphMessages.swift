import ReeveAPI
import ReeveCore
import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_JobGraph {
  /// Larger graphs are unreadable.
  private static let entriesMax = 10_000
  /// Keeps the response below the size that gRPC clients accept.
  private static let edgesMax = 500_000

  init(_ parts: [JobCopy]) {
    self.init()
    // The first entry and the first task of the current part. Open jobs have several parts.
    var (first, from) = (0, 0)
    var edgeCount = 0
    var indexByName: [String: Int] = [:]
    for part in parts {
      let spec = part.spec
      for entry in 0..<spec.entryCount {
        guard entries.count < Self.entriesMax, edgeCount < Self.edgesMax else {
          omittedCount += Int32(clamping: spec.entryCount - entry)
          break
        }
        let indices = part.layout.indices(ofEntry: entry)
        var dependencies =
          spec.hasDependencies ? spec.dependencyRange(entry).map { Int(spec.dependencies[$0]) + first } : []
        // Tasks that were added later may depend on earlier parts.
        dependencies += spec.externalDependencies[spec.outerRange(entry)].compactMap {
          $0.isOwn || $0.job == spec.id ? indexByName[$0.task] : nil
        }
        var message = Reeve_Api_V1_JobGraphEntry()
        message.taskID = spec.taskNames[entry]
        message.startPosition = Int32(clamping: from + indices.lowerBound)
        message.taskCount = Int32(clamping: indices.count)
        message.dependencies = dependencies.filter { $0 < Self.entriesMax }.map { Int32($0) }
        entries.append(message)
        edgeCount += message.dependencies.count
      }
      for index in entries.indices.dropFirst(first) { indexByName[entries[index].taskID] = index }
      first += spec.entryCount
      from += part.layout.count
    }
    let count = entries.count
    for index in 0..<count { entries[index].dependencies.removeAll { $0 >= count } }
  }
}

extension Reeve_Api_V1_JobStateMap {
  /// A megabyte stays below the size that gRPC clients accept.
  static let tasksMax: Int32 = 1_000_000
  /// The letter of each `TaskState`, by its raw value.
  private static let stateLetters = Array("bqarsfck".utf8)

  /// Converts the states of the tasks at some positions of the job. Positions beyond its end are left out.
  init(_ parts: [JobCopy], at positions: Range<Int>) {
    self.init()
    var (text, first) = ([UInt8](), 0)
    for part in parts {
      let indices = (positions.lowerBound - first..<positions.upperBound - first).clamped(
        to: 0..<part.layout.count
      )
      // The position of a task's letter in the text, minus its index.
      let shift = text.count - indices.lowerBound
      while text.count - shift < indices.upperBound {
        let run = part.states.run(in: text.count - shift..<indices.upperBound)
        text += repeatElement(Self.stateLetters[Int(run.state.rawValue)], count: run.indices.count)
      }
      for range in part.dependencyFailures {
        for index in range.clamped(to: indices) { text[index + shift] = UInt8(ascii: "k") }
      }
      first += part.layout.count
    }
    (states, taskCount) = (String(decoding: text, as: UTF8.self), Int32(clamping: first))
  }
}
