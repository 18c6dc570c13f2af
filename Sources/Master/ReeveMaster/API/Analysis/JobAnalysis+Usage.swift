import ReeveAPI
import ReeveModel
import SwiftProtobuf

// Compares the requested and the used resources of each step.
extension JobAnalysis {
  private struct StepSamples {
    var requested = Resources.zero
    var gpuMillis: Int64 = 0
    var others: [String: Int64] = [:]
    var cpuMicroseconds = 0.0
    var runMicroseconds: [Int64] = []
    var memoryPeaks: [Int64] = []
    var gpus = (measuredTime: 0.0, busyTime: 0.0, peakBytes: Int64(0))

    mutating func add(_ view: TaskView) {
      guard let runTime = view.runMicroseconds else { return }
      requested.cpuMillis = max(requested.cpuMillis, view.resources.cpuMillis)
      requested.memory = max(requested.memory, view.resources.memory)
      requested.disk = max(requested.disk, view.resources.disk)
      let millis = view.placement.units[CustomResourceAmount.gpuName]?.millis ?? 0
      gpuMillis = max(gpuMillis, millis)
      for unit in view.placement.units where unit.name != CustomResourceAmount.gpuName {
        others[unit.name] = max(others[unit.name] ?? 0, unit.count)
      }
      // The request is that of one node.
      cpuMicroseconds += Double(view.usage.cpu.microseconds) / Double(view.nodes)
      runMicroseconds.append(runTime)
      memoryPeaks.append(view.usage.memoryPeak)
      guard let use = view.gpuUse else { return }
      let time = Double(runTime) * Double(millis) * Double(view.nodes)
      gpus = (gpus.measuredTime + time, gpus.busyTime + time * use.load, max(gpus.peakBytes, use.peakBytes))
    }
  }

  func usage() async throws -> Reeve_Api_V1_JobUsage {
    var samples = [StepSamples](repeating: StepSamples(), count: RowNames.countMax + 1)
    let steps = try await forEachTask(in: [.succeeded, .failed, .cancelled]) { samples[$1].add($0) }
    var response = Reeve_Api_V1_JobUsage()
    response.total = Reeve_Api_V1_UsageSum(job.usage)
    for (name, step) in zip(steps, samples) where !step.memoryPeaks.isEmpty {
      let times = step.runMicroseconds.sorted()
      let peaks = step.memoryPeaks.sorted()
      let count = step.memoryPeaks.count
      var message = Reeve_Api_V1_StepUsage()
      message.step = name
      message.taskCount = Int32(clamping: count)
      message.requested = Reeve_Api_V1_Resources(step.requested)
      message.requestedGpus = Double(step.gpuMillis) / 1_000
      message.requestedCustomResources = step.others
      message.usedCpus = step.cpuMicroseconds / max(1, times.reduce(0.0) { $0 + Double($1) })
      message.highMemoryBytes = peaks[count * 95 / 100]
      message.maxMemoryBytes = peaks[count - 1]
      message.medianDuration = Google_Protobuf_Duration(TimeSpan(microseconds: times[count / 2]))
      message.maxDuration = Google_Protobuf_Duration(TimeSpan(microseconds: times[count - 1]))
      if step.gpus.measuredTime > 0 {
        message.gpuUsage.load = step.gpus.busyTime / step.gpus.measuredTime
        message.gpuUsage.peakMemoryBytes = step.gpus.peakBytes
      }
      response.steps.append(message)
    }
    return response
  }
}
