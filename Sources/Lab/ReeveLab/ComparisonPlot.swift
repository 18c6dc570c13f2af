import Glibc
import ReeveModel
import ReeveSimulation

/// One run of a workload.
struct ComparedRun {
  let policy: String
  let racks: Int
  let result: WorkloadResult
}

/// Draws the use over time and the distribution of waits, with one line per run.
struct ComparisonPlot {
  let runs: [ComparedRun]

  /// Points per line. A run then adds less than 2 kB.
  private static let pointsPerLine = 100
  private static let width = 320.0
  private static let height = 180.0
  /// The palette of Okabe and Ito, which suits colour-blind readers.
  private static let colours = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9"]
  private static let units: [(name: String, seconds: Double)] = [
    ("s", 1), ("min", 60), ("h", 3_600), ("d", 86_400),
  ]

  var svg: String {
    let bottom = 250 + 18 * ((runs.count + 3) / 4)
    let legend = runs.enumerated().map { i, run in
      let x = 50 + i % 4 * 180
      let y = 254 + i / 4 * 18
      return #"<path d="M\#(x) \#(y - 4)h20" \#(Self.stroke(i))/><text x="\#(x + 26)" y="\#(y)">"#
        + "\(run.policy), \(run.racks) \(run.racks == 1 ? "rack" : "racks")</text>"
    }
    let panels = runs.first?.result.forecasts == nil ? usePanel + waitPanel : forecastPanels
    return """
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 790 \(bottom)" \
      font-family="sans-serif" font-size="12">
      <rect width="790" height="\(bottom)" fill="#fff"/>
      \((panels + legend).joined(separator: "\n"))
      </svg>

      """
  }

  private var usePanel: [String] {
    let longest = max(1, runs.map(\.result.duration.seconds).max() ?? 0)
    let unit = Self.units.last { 4 * $0.seconds <= longest } ?? Self.units[0]
    let count = longest / unit.seconds
    let power = pow(10, max(0, log10(count / 6).rounded(.down)))
    let spacing = [power, 2 * power, 5 * power].first { 6 * $0 >= count } ?? 10 * power
    let ticks = stride(from: 0, through: count, by: spacing).map {
      ($0 / count, "\(Int($0)) \(unit.name)")
    }
    let lines = runs.map { run in
      let step = run.result.duration.seconds / longest / Double(Self.pointsPerLine)
      return run.result.use(steps: Self.pointsPerLine).enumerated().map { ((Double($0) + 0.5) * step, $1) }
    }
    let resource = runs.contains(where: \.result.countsGPUs) ? "GPUs" : "CPUs"
    return Self.panel("\(resource) in use over time", left: 50, ticks: ticks, lines: lines)
  }

  /// The axis is logarithmic, because waits range from nothing to weeks.
  private var waitPanel: [String] {
    let longest = max(1, runs.compactMap { $0.result.waits.max() }.max() ?? 0)
    func position(_ wait: Double) -> Double { log1p(max(0, wait)) / log1p(longest) }
    var ticks = [(0.0, "0")]
    for unit in Self.units {
      for count in [1.0, 10] where count * unit.seconds <= longest {
        let x = position(count * unit.seconds)
        if x > ticks[ticks.count - 1].0 + 0.11 { ticks.append((x, "\(Int(count)) \(unit.name)")) }
      }
    }
    let lines = runs.map { run -> [(Double, Double)] in
      let waitTimes = run.result.waits.sorted()
      guard !waitTimes.isEmpty else { return [] }
      return (0...Self.pointsPerLine).map { step in
        let index = min(waitTimes.count - 1, step * waitTimes.count / Self.pointsPerLine)
        return (position(waitTimes[index]), Double(step) / Double(Self.pointsPerLine))
      }
    }
    return Self.panel("Started after at most this wait", left: 440, ticks: ticks, lines: lines)
  }

  /// One dot per job that has waited, on logarithmic axes from 10 s to 30 days.
  private var forecastPanels: [String] {
    func position(_ wait: Double) -> Double { min(1, log(max(1, wait / 10)) / log(259_200)) }
    let ticks = Self.units.dropFirst().map { (position($0.seconds), "1 \($0.name)") } + [(1, "30 d")]
    return [false, true].flatMap { isLate -> [String] in
      let dots = runs.enumerated().map { i, run -> String in
        let path = (run.result.forecasts?.waits ?? []).filter { $0.real > 1 }.map { wait -> String in
          let y = 1 - position(isLate ? wait.late : wait.likely)
          return "M\(Int(position(wait.real) * Self.width)) \(Int(y * Self.height))h2"
        }
        return #"<path d="\#(path.joined())" \#(Self.stroke(i))/>"#
      }
      let diagonal = #"<path d="M0 \#(Int(Self.height))L\#(Int(Self.width)) 0" stroke="gray"/>"#
      let title = "\(isLate ? "Late bound" : "Likely wait") (up) against real wait"
      return Self.panel(title, left: isLate ? 440 : 50, ticks: ticks, levels: ticks, marks: [diagonal] + dots)
    }
  }

  /// Draws a chart whose coordinates range from 0 to 1.
  private static func panel(
    _ title: String,
    left: Int,
    ticks: [(Double, String)],
    levels: [(Double, String)] = (0...4).map { (Double($0) / 4, "\(25 * $0) %") },
    lines: [[(Double, Double)]] = [],
    marks: [String] = []
  ) -> [String] {
    var parts = [#"<g transform="translate(\#(left) 32)"><text y="-12" font-weight="bold">\#(title)</text>"#]
    for (level, label) in levels {
      let y = Int(height * (1 - level))
      parts.append(#"<path d="M0 \#(y)h\#(Int(width))" stroke="silver"/>"#)
      parts.append(#"<text x="-6" y="\#(y + 4)" text-anchor="end">\#(label)</text>"#)
    }
    for (x, label) in ticks {
      parts.append(
        #"<text x="\#(Int(x * width))" y="\#(Int(height) + 17)" text-anchor="middle">\#(label)</text>"#
      )
    }
    for (i, line) in lines.enumerated() {
      let points = line.map { "\(Int($0 * width)),\(Int((1 - $1) * height))" }.joined(separator: " ")
      parts.append(#"<polyline points="\#(points)" fill="none" \#(stroke(i))/>"#)
    }
    return parts + marks + ["</g>"]
  }

  /// Later lines have wider gaps, so that equal runs don't hide each other.
  private static func stroke(_ index: Int) -> String {
    #"stroke="\#(colours[index % colours.count])" stroke-width="2""#
      + (index > 0 ? #" stroke-dasharray="\#(max(2, 12 - 4 * index)) \#(min(4 * index, 6 + index))""# : "")
  }
}
