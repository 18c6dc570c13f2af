import Glibc

/// Lets steps of a script wait until enough of its CPUs are free.
///
/// Scripts start many steps in the background, such as `srun -n1 ./part 7 &`, and Slurm runs as many at a time
/// as there are CPUs.
enum StepSlots {
  // Locks that belong to an open file. Glibc declares them only with _GNU_SOURCE, which Swift doesn't define.
  private static let tryLock: Int32 = 37  // F_OFD_SETLK
  private static let waitForLock: Int32 = 38  // F_OFD_SETLKW

  /// Waits for this number of CPUs.
  ///
  /// Each CPU is a byte that is locked in a file. The file stays open, also in the command that replaces this
  /// process. The system then frees the CPUs when the step ends, however it ends.
  static func acquireCPUs(_ count: Int) {
    guard let total = getenv("SLURM_CPUS_ON_NODE").flatMap({ Int(String(cString: $0)) }), count <= total,
      let sandbox = getenv("REEVE_SANDBOX")
    else { return }
    // Agents delete files with this prefix when the task has ended.
    let file = open("\(String(cString: sandbox))/.reeve-srun", O_RDWR | O_CREAT, 0o600)
    guard file >= 0 else { return }
    // Only the first waiting step looks for CPUs, so that a large one isn't overtaken forever.
    let turn = total
    guard set(waitForLock, F_WRLCK, turn, of: file) else { return }
    while !lock(count, of: total, in: file) { usleep(50_000) }
    _ = set(tryLock, F_UNLCK, turn, of: file)
  }

  private static func lock(_ count: Int, of total: Int, in file: Int32) -> Bool {
    var lockedSlots: [Int] = []
    for cpu in 0..<total where lockedSlots.count < count {
      if set(tryLock, F_WRLCK, cpu, of: file) { lockedSlots.append(cpu) }
    }
    if lockedSlots.count == count { return true }
    for cpu in lockedSlots { _ = set(tryLock, F_UNLCK, cpu, of: file) }
    return false
  }

  private static func set(_ command: Int32, _ type: Int32, _ byte: Int, of file: Int32) -> Bool {
    var range = flock()
    range.l_type = Int16(type)
    range.l_whence = Int16(SEEK_SET)
    range.l_start = byte
    range.l_len = 1
    return fcntl(file, command, &range) == 0
  }
}
