import ReeveClient
import ReeveModel
import ReeveRuntime

extension JobSpec {
  /// A new job without tasks. Its tasks will run `command` with their own arguments.
  static func bench(_ command: [String]...) -> JobSpec {
    var job = JobSpec(id: .random(), name: "bench")
    job.templates = command.map { TaskTemplate(command: $0) }
    return job
  }

  /// A job with separate tasks that do nothing.
  static func trues(_ count: Int) -> JobSpec {
    var job = bench(["/bin/true"])
    for i in 0..<count { job.append(name: "t-\(i)", template: 0, arguments: [], after: []) }
    return job
  }

  /// A job with an array of tasks that do nothing.
  static func array(_ count: Int) -> JobSpec { bench(["/bin/true"]).ofOne(array: count) }

  /// This job with a single task. If `count` isn't 0, the task is an array.
  func ofOne(array count: Int = 0) -> JobSpec {
    var job = self
    job.append(name: "t", template: 0, arguments: [], after: [])
    if count > 0 {
      job.arrays = [TaskArray(entry: 0, runs: [TaskArray.IndexRun(first: 0, count: UInt32(count))])]
    }
    return job
  }

  /// A job whose tasks differ in their names and arguments.
  static func distinct(_ count: Int, from first: Int = 0) -> JobSpec {
    var job = bench(["/bin/true"])
    for i in first..<first + count { job.append(name: "t-\(i)", template: 0, arguments: ["\(i)"], after: []) }
    return job
  }

  /// A job in layers. Each task depends on some tasks of the layer before.
  static func layers(_ layers: Int, of width: Int, edges: Int) -> JobSpec {
    var job = bench(["/bin/true"])
    for i in 0..<layers * width {
      let (layer, index) = i.quotientAndRemainder(dividingBy: width)
      let first = (layer - 1) * width
      let dependencies = layer == 0 ? [] : (0..<edges).map { UInt32(first + (index + $0 * 97) % width) }
      job.append(name: "t-\(i)", template: 0, arguments: [], after: dependencies)
    }
    return job
  }
}
