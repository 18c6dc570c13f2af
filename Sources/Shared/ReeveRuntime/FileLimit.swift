import Glibc
import Synchronization

/// The limit before `raiseFileLimit`.
private let inheritedFileLimit = Mutex<rlimit?>(nil)

/// Raises the limit of open files to the maximum. Each rack, node and client needs a connection.
///
/// An agent must start its supervisor first. Otherwise tasks would inherit the limit.
package func raiseFileLimit() {
  var limit = rlimit()
  guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return }
  inheritedFileLimit.withLock { [limit] in $0 = $0 ?? limit }
  limit.rlim_cur = limit.rlim_max
  // If the limit can't be raised, the process continues with the current one.
  _ = setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
}

/// Undoes `raiseFileLimit`.
func restoreFileLimit() {
  guard var limit = inheritedFileLimit.withLock({ $0 }) else { return }
  _ = setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
}

/// The number of files that this process may have open.
package func fileLimit() -> Int { sysconf(Int32(_SC_OPEN_MAX)) }
