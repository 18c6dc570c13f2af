/// The resources that attempts requested and used, multiplied by their run times.
package struct UsageSum: Hashable, Sendable {
  /// CPU seconds, byte seconds and GPU seconds.
  package struct ResourceTime: Hashable, Sendable {
    package var cpu: Double
    package var memory: Double
    package var gpu: Double

    package init(cpu: Double = 0, memory: Double = 0, gpu: Double = 0) {
      self.cpu = cpu
      self.memory = memory
      self.gpu = gpu
    }

    /// The amounts for one second.
    package init(_ resources: ResourceSet) {
      cpu = Double(resources.standard.cpuMillis) / 1_000
      memory = Double(resources.standard.memory)
      gpu = Double(resources[CustomResourceAmount.gpuName]) / 1_000
    }

    package mutating func add(_ other: ResourceTime, times factor: Double) {
      cpu += other.cpu * factor
      memory += other.memory * factor
      gpu += other.gpu * factor
    }
  }

  /// The run time.
  package var seconds = 0.0
  package var requested = ResourceTime()
  /// The part of `requested` that belongs to failed, lost or preempted attempts.
  package var wasted = ResourceTime()
  package var usedCPU = 0.0
  /// The peak of each attempt counts for its whole run time.
  package var usedMemory = 0.0
  /// These two divide the requested GPUs of the measured attempts.
  package var usedGPU = 0.0
  package var idleGPU = 0.0

  package init() {}

  /// Whether nothing but rounding errors is left after a subtraction.
  var isNegligible: Bool { seconds < 1e-4 }

  package mutating func add(_ other: UsageSum, times factor: Double = 1) {
    seconds += other.seconds * factor
    requested.add(other.requested, times: factor)
    wasted.add(other.wasted, times: factor)
    usedCPU += other.usedCPU * factor
    usedMemory += other.usedMemory * factor
    usedGPU += other.usedGPU * factor
    idleGPU += other.idleGPU * factor
  }
}
