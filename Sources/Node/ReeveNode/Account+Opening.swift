import CGlibc
import Glibc

// Opens paths that a user has chosen.
extension Account {
  /// Opens a file with the rights of this user.
  /// - Returns: a descriptor, or -1 with `errno`.
  func open(_ path: String, in directory: Int32, _ flags: Int32) -> Int32 {
    withRights { openat(directory, path, flags) } ?? -1
  }

  /// Gives this thread the user's rights to files during `body`. Only root can do that.
  /// - Returns: `nil` with `errno` if the rights can't be changed.
  func withRights<Value>(_ body: () -> Value) -> Value? {
    var processGroups = [gid_t](repeating: 0, count: Int(max(0, getgroups(0, nil))))
    guard getgroups(Int32(processGroups.count), &processGroups) == processGroups.count, Self.setGroups(groups)
    else { return nil }
    let ownGroup = setFileGroup(groups[0])
    let ownUser = setFileUser(user)
    // These calls report no errors. They return the previous value.
    let hasChanged = setFileGroup(groups[0]) == groups[0] && setFileUser(user) == user
    let value = hasChanged ? body() : nil
    let reason = hasChanged ? errno : EPERM
    _ = (setFileUser(ownUser), setFileGroup(ownGroup), Self.setGroups(processGroups))
    errno = reason
    return value
  }

  private static func setGroups(_ groups: [gid_t]) -> Bool {
    set_groups_of_thread(groups.count, groups) == 0
  }

  private func setFileUser(_ user: uid_t) -> uid_t { uid_t(bitPattern: setfsuid(user)) }
  private func setFileGroup(_ group: gid_t) -> gid_t { gid_t(bitPattern: setfsgid(group)) }
}
