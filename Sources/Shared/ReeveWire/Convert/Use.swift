package import ReeveModel

extension Reeve_V1_NodeUse {
  init(_ usage: NodeUse) {
    self.init()
    cpuMillis = usage.cpuMillis
    memory = usage.memory
    diskFree = usage.diskFree
    load = usage.load
    cpuPressure = usage.pressure.cpu
    memoryPressure = usage.pressure.memory
    ioPressure = usage.pressure.io
    received = usage.received
    sent = usage.sent
  }
}

extension NodeUse {
  init(wire: Reeve_V1_NodeUse) {
    self.init(
      cpuMillis: shown(wire.cpuMillis),
      memory: shown(wire.memory),
      diskFree: shown(wire.diskFree),
      load: shown(wire.load),
      pressure: Pressure(
        cpu: shown(wire.cpuPressure),
        memory: shown(wire.memoryPressure),
        io: shown(wire.ioPressure)
      ),
      received: shown(wire.received),
      sent: shown(wire.sent)
    )
  }
}

/// Clamps an amount that is only displayed. A bad value must not end the connection.
func shown(_ amount: Int64) -> Int64 { amount.clamped(to: Limits.amounts) }

extension Reeve_V1_LiveUse {
  init(_ usage: LiveUse) {
    self.init()
    cpuMillis = usage.cpuMillis
    memory = usage.memory
    processes = UInt32(clamping: usage.processes)
    if let status = usage.checkpoint { checkpoint = Reeve_V1_CheckpointStatus(status) }
    guard let progress = usage.progress else { return }
    self.progress.fraction = progress.fraction
    self.progress.message = progress.message
  }
}

extension Reeve_V1_CheckpointStatus {
  fileprivate init(_ status: CheckpointStatus) {
    self.init()
    savedMicros = status.saved?.microseconds ?? 0
    bytes = status.bytes
    resumedFromMicros = status.resumedFrom?.microseconds ?? 0
    problem = status.problem
  }
}

extension CheckpointStatus {
  fileprivate init(wire: Reeve_V1_CheckpointStatus) {
    self.init(
      saved: wire.savedMicros == 0 ? nil : WallTime(microseconds: shown(wire.savedMicros)),
      bytes: shown(wire.bytes),
      resumedFrom: wire.resumedFromMicros == 0 ? nil : WallTime(microseconds: shown(wire.resumedFromMicros)),
      problem: wire.problem
    )
  }
}

extension LiveUse {
  init(wire: Reeve_V1_LiveUse) {
    self.init(
      cpuMillis: wire.cpuMillis.map(shown),
      memory: wire.memory.map(shown),
      processes: Int(wire.processes)
    )
    if wire.hasCheckpoint { checkpoint = CheckpointStatus(wire: wire.checkpoint) }
    // A newer node may allow progress values that are invalid here. They are ignored.
    if wire.hasProgress {
      progress = try? TaskProgress(fraction: wire.progress.fraction, message: wire.progress.message)
    }
  }
}

extension Reeve_V1_AttemptUse {
  package init(_ usage: AttemptUse) {
    self.init()
    attempt = usage.attempt.rawValue
    cpuMicros = usage.total.cpu.microseconds
    memoryPeak = usage.total.memoryPeak
    readBytes = usage.total.readBytes
    writeBytes = usage.total.writeBytes
    live = Reeve_V1_LiveUse(usage.live)
    if let currentResources = usage.resources { resources = Reeve_V1_Resources(currentResources) }
    if let use = usage.gpuUse { gpu = Reeve_V1_GpuUse(use) }
    if let imageUse = usage.image { image = Reeve_V1_ImageUse(imageUse) }
  }
}

extension AttemptUse {
  package init(wire: Reeve_V1_AttemptUse) throws(WireError) {
    self.init(
      attempt: AttemptID(wire.attempt),
      total: TaskEnd.Usage(
        cpu: TimeSpan(microseconds: shown(wire.cpuMicros)),
        memoryPeak: shown(wire.memoryPeak),
        readBytes: shown(wire.readBytes),
        writeBytes: shown(wire.writeBytes)
      ),
      live: LiveUse(wire: wire.live)
    )
    if wire.hasResources { resources = try Resources(wire: wire.resources) }
    if wire.hasGpu { gpuUse = GPUUse(wire: wire.gpu) }
    if wire.hasImage { image = ImageUse(wire: wire.image) }
  }
}

extension Reeve_V1_GpuUse {
  init(_ use: GPUUse) {
    self.init()
    loadMillis = UInt32(use.loadMillis)
    peakMebibytes = use.peakMebibytes
  }
}

extension GPUUse {
  init(wire: Reeve_V1_GpuUse) {
    self.init(loadMillis: Int(wire.loadMillis), peakMebibytes: wire.peakMebibytes)
  }
}
