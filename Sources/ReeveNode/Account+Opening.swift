import Glibc

// Swift's Glibc lacks these functions. The first one is variadic, and takes integers in registers like any
// other function on Linux.
@_silgen_name("syscall") private func systemCall(_ number: Int, _ count: Int, _ list: UnsafeRawPointer?)
  -> Int
@_silgen_name("setfsuid") private func setFileUser(_ user: UInt32) -> UInt32
@_silgen_name("setfsgid") private func setFileGroup(_ group: UInt32) -> UInt32

// Opens paths that a user has chosen.
extension Account {
  // `SYS_setgroups`. The function of the C library would change all threads.
  #if arch(x86_64)
    private static let setGroupsCall = 116
  #else
    private static let setGroupsCall = 159
  #endif

  /// Opens a file with the rights of this user. Only root can do that. Other threads keep their rights.
  /// - Returns: a descriptor, or -1 with `errno`.
  func open(_ path: String, in directory: Int32, _ flags: Int32) -> Int32 {
    var own = [gid_t](repeating: 0, count: Int(max(0, getgroups(0, nil))))
    guard getgroups(Int32(own.count), &own) == own.count, Self.setGroups(groups) else { return -1 }
    let (ownGroup, ownUser) = (setFileGroup(groups[0]), setFileUser(user))
    // These calls report no errors. They return the previous value.
    let hasChanged = setFileGroup(groups[0]) == groups[0] && setFileUser(user) == user
    let file = hasChanged ? openat(directory, path, flags) : -1
    let reason = hasChanged ? errno : EPERM
    _ = (setFileUser(ownUser), setFileGroup(ownGroup), Self.setGroups(own))
    errno = reason
    return file
  }

  private static func setGroups(_ groups: [gid_t]) -> Bool {
    groups.withUnsafeBytes { systemCall(setGroupsCall, groups.count, $0.baseAddress) == 0 }
  }
}
