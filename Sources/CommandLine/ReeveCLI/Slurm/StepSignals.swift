import Glibc

/// Waits for the processes of a step, and passes signals on to them.
struct StepSignals {
  private static let forwardedSignals = [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGCONT]
  private var signals = sigset_t()

  /// Blocks the signals, so that none is lost before `wait`.
  init() {
    sigemptyset(&signals)
    for signal in Self.forwardedSignals + [SIGCHLD] { sigaddset(&signals, signal) }
    sigprocmask(SIG_BLOCK, &signals, nil)
  }

  /// - Parameters:
  ///   - processes: the processes of the step.
  ///   - endsTogether: whether a failed process ends the others.
  /// - Returns: the highest exit status.
  func wait(for processes: [Int32], endsTogether: Bool) -> Int32 {
    var runningProcesses = Set(processes)
    var highest: Int32 = 0
    while !runningProcesses.isEmpty {
      var (signals, received) = (signals, siginfo_t())
      let signal = sigwaitinfo(&signals, &received)
      if signal > 0, signal != SIGCHLD, Self.wasSentAlone(received) {
        for process in runningProcesses { kill(process, signal) }
      }
      for process in runningProcesses {
        var status: Int32 = 0
        guard waitpid(process, &status, WNOHANG) == process else { continue }
        runningProcesses.remove(process)
        let code = status & 0x7f == 0 ? status >> 8 & 0xff : 128 + status & 0x7f
        highest = max(highest, code)
        if code != 0, endsTogether { for other in runningProcesses { kill(other, SIGTERM) } }
      }
    }
    return highest
  }

  /// Whether the processes of the step didn't get the signal themselves.
  ///
  /// Reeve signals these processes directly. The script, which is in this process group, signals only `srun`.
  private static func wasSentAlone(_ signal: siginfo_t) -> Bool {
    let sender = signal._sifields._kill.si_pid
    return sender > 0 && getpgid(sender) == getpgrp()
  }
}
