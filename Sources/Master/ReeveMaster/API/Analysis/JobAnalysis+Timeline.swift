import ReeveAPI
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

// Sums up when the tasks of a job waited and ran.
extension JobAnalysis {
  private static let defaultBinCount = 100
  /// A response then stays below the size that gRPC clients accept.
  private static let binsMax: Int32 = 500
  /// More bars would be thinner than a pixel.
  private static let barsMax = 2_000
  /// A gang has a bar on each of its nodes. More would exceed the size that gRPC clients accept.
  private static let memberBarsMax = 8_000

  private struct Lane {
    var taskCount: Int32 = 0
    var bars: [Reeve_Api_V1_TimelineBar] = []
    /// By the raw value of the public task state.
    var series = [Series](repeating: Series(), count: Reeve_Api_V1_TaskState.allCases.count)

    func row(named name: String, withBars: Bool) -> Reeve_Api_V1_TimelineRow {
      func means(_ state: Reeve_Api_V1_TaskState) -> [Double] { series[state.rawValue].means }
      var row = Reeve_Api_V1_TimelineRow()
      row.name = name
      row.taskCount = taskCount
      row.bars = withBars ? bars : []
      row.waiting = means(.pending)
      row.running = means(.running)
      row.completed = means(.completed)
      row.failed = means(.failed)
      row.cancelled = means(.cancelled)
      return row
    }
  }

  /// The mean number of intervals in each bin, as a difference array. An interval takes constant time.
  private struct Series {
    private var differences: [Double] = []

    /// Adds an interval. Its bounds count in bins, from 0 to `binCount`.
    mutating func add(from start: Double, to end: Double, binCount: Int) {
      guard start < end else { return }
      if differences.isEmpty { differences = Array(repeating: 0, count: binCount + 2) }
      step(at: start, by: 1)
      step(at: end, by: -1)
    }

    private mutating func step(at position: Double, by sign: Double) {
      let bin = Int(position)
      let fraction = position - position.rounded(.down)
      differences[bin] += sign * (1 - fraction)
      differences[bin + 1] += sign * fraction
    }

    var means: [Double] {
      var sum = 0.0
      return differences.dropLast(2).map {
        sum += $0
        return abs((sum * 1e4).rounded()) / 1e4
      }
    }
  }

  func timeline(_ request: Reeve_Api_V1_GetJobTimelineRequest) async throws -> Reeve_Api_V1_JobTimeline {
    if case .UNRECOGNIZED = request.rows { throw Refusal.invalidEnum(request.rows, field: "rows") }
    let requestedBins = Int(try Refusal.check(request.binCount, in: 0...Self.binsMax, field: "bin_count"))
    let binCount = requestedBins == 0 ? Self.defaultBinCount : requestedBins
    let origin = job.submitted.microseconds
    let length = max(1, (job.ended == .none ? BootClock().now().wall : job.ended).microseconds - origin)
    // The clock of a node may be wrong.
    func seconds(_ time: WallTime) -> Double {
      Double(time == .none ? length : time.microseconds.saturatingSubtract(origin).clamped(to: 0...length))
        / 1e6
    }
    let scale = Double(binCount) / seconds(.none)
    let isByStep = request.rows != .node && request.rows != .rack
    let hasBars = job.counts.total <= Self.barsMax
    var places = RowNames()
    var lanes = [Lane](repeating: Lane(), count: RowNames.countMax + 1)
    let states: [TaskState] = isByStep ? TaskState.allCases : [.succeeded, .running, .failed, .cancelled]
    var barCount = 0
    func add(_ view: TaskView, to row: Int) {
      let state = Reeve_Api_V1_TaskState(view.state)
      let end = seconds(view.ended)
      let start = min(seconds(view.started), end)
      let created = min(seconds(view.submitted), start)
      lanes[row].taskCount += 1
      lanes[row].series[Reeve_Api_V1_TaskState.pending.rawValue].add(
        from: created * scale,
        to: start * scale,
        binCount: binCount
      )
      lanes[row].series[state.rawValue].add(from: start * scale, to: end * scale, binCount: binCount)
      barCount += 1
      guard hasBars, barCount <= Self.memberBarsMax else { return }
      var bar = Reeve_Api_V1_TimelineBar()
      bar.taskID = view.name
      bar.state = state
      bar.createSeconds = created
      bar.startSeconds = start
      bar.endSeconds = end
      lanes[row].bars.append(bar)
    }
    let steps = try await forEachTask(in: states, withNames: hasBars, withMembers: !isByStep) { view, step in
      guard !view.needsOutcome, isByStep || !view.node.isEmpty else { return }
      guard let members = view.details?.members, !members.isEmpty else {
        return add(
          view,
          to: isByStep ? step : places.index(of: request.rows == .node ? view.node : view.rack)
        )
      }
      let rows = Set(members.map { places.index(of: request.rows == .node ? $0.node : $0.rack) })
      for row in rows { add(view, to: row) }
    }
    var rows = zip(isByStep ? steps : places.names, lanes).map { name, lane in
      lane.row(named: name, withBars: barCount <= Self.memberBarsMax)
    }
    if !isByStep { rows[..<min(rows.count, RowNames.countMax)].sort { byName($0.name, $1.name) } }
    var response = Reeve_Api_V1_JobTimeline()
    response.startTime = Google_Protobuf_Timestamp(job.submitted)
    response.rows = rows
    response.duration = Google_Protobuf_Duration(TimeSpan(microseconds: length))
    return response
  }
}
