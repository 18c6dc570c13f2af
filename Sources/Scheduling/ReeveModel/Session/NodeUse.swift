/// Recent usage of a whole machine, including processes outside Reeve.
package struct NodeUse: Hashable, Sendable {
  /// Thousandths of a core.
  package var cpuMillis: Int64
  /// Bytes that aren't available to new processes.
  package var memory: Int64
  /// Free bytes on the disk with the node's files.
  package var diskFree: Int64
  /// Load average of the last minute, in thousandths.
  package var load: Int64
  package var pressure: Pressure
  /// Bytes per second.
  package var received: Int64
  package var sent: Int64

  /// Pressure stall information: thousandths of the last ten seconds in which a process waited.
  ///
  /// 0 if the kernel doesn't report it.
  package struct Pressure: Hashable, Sendable {
    package var cpu: Int64
    package var memory: Int64
    package var io: Int64

    package init(cpu: Int64 = 0, memory: Int64 = 0, io: Int64 = 0) {
      self.cpu = cpu
      self.memory = memory
      self.io = io
    }
  }

  package init(
    cpuMillis: Int64 = 0,
    memory: Int64 = 0,
    diskFree: Int64 = 0,
    load: Int64 = 0,
    pressure: Pressure = Pressure(),
    received: Int64 = 0,
    sent: Int64 = 0
  ) {
    self.cpuMillis = cpuMillis
    self.memory = memory
    self.diskFree = diskFree
    self.load = load
    self.pressure = pressure
    self.received = received
    self.sent = sent
  }

  /// Whether the values differ enough from `oldUsage` to be reported.
  package func isWorthReporting(after oldUsage: NodeUse) -> Bool {
    let step = 16 << 20 as Int64
    return abs(cpuMillis - oldUsage.cpuMillis) >= 50 || abs(load - oldUsage.load) >= 100
      || abs(memory - oldUsage.memory) >= step || abs(diskFree - oldUsage.diskFree) >= step
      || abs(received - oldUsage.received) >= step / 16 || abs(sent - oldUsage.sent) >= step / 16
      || [
        pressure.cpu - oldUsage.pressure.cpu, pressure.memory - oldUsage.pressure.memory,
        pressure.io - oldUsage.pressure.io,
      ]
      .contains { abs($0) >= 20 }
  }
}
