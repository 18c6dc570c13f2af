import Glibc

/// The user that a program runs as, and whether it gets its own `/tmp`.
package struct ProcessRights: Equatable, Sendable {
  /// The user. `nil`: the user of the supervisor. Only root can choose another one.
  package var account: Account?
  /// Whether the program gets an empty `/tmp` in memory, which is deleted at its end.
  package var hasOwnTmp: Bool
  /// Whether the program gets an empty `/dev/shm`, if the supervisor can provide one.
  package var hasOwnSharedMemory = false
  /// Whether the account only counts for the slot, the working directory and the output files. The program
  /// then runs as the supervisor's user.
  package var isForFiles = false

  package init(account: Account? = nil, hasOwnTmp: Bool = false) {
    self.account = account
    self.hasOwnTmp = hasOwnTmp
  }
}

/// A user of this machine that programs can run as.
package struct Account: Equatable, Sendable {
  package let name: String
  package let home: String
  package let user: UInt32
  /// Starts with the primary group.
  package let groups: [UInt32]

  /// The limit of the supervisor.
  private static let groupsMax = 256

  /// Has only the permissions of "others". Distributions leave its ID unused, whereas `nobody` may own files.
  package static let stranger = Account(withoutName: 65_533)

  private init(withoutName id: UInt32) {
    name = ""
    home = "/"
    user = id
    groups = [id]
  }

  /// - Returns: `nil` if there is no such user.
  package init?(named name: String) {
    guard let lookupResult = Self.lookUp(name) else { return nil }
    let user = lookupResult.user
    let main = lookupResult.group
    var count = Int32(Self.groupsMax)
    let groups = [gid_t](unsafeUninitializedCapacity: Self.groupsMax) { room, initializedCount in
      getgrouplist(name, main, room.baseAddress, &count)
      initializedCount = min(Int(count), Self.groupsMax)
    }
    self.name = name
    home = lookupResult.home
    self.user = user
    self.groups = groups
  }

  /// Several threads look users up, so `getpwnam` can't be used.
  private static func lookUp(_ name: String) -> (user: UInt32, group: UInt32, home: String)? {
    var room = [CChar](repeating: 0, count: 64 << 10)
    return room.withUnsafeMutableBufferPointer { room in
      var entry = passwd()
      var result: UnsafeMutablePointer<passwd>?
      guard let start = room.baseAddress, getpwnam_r(name, &entry, start, room.count, &result) == 0,
        result != nil
      else { return nil }
      return (entry.pw_uid, entry.pw_gid, String(cString: entry.pw_dir))
    }
  }

  /// Returns the first directory above a path that is missing or closed to this user.
  package func firstClosed(onTheWayTo path: String) -> String? {
    var currentPath = ""
    for part in path.split(separator: "/").dropLast() {
      currentPath += "/\(part)"
      if isClosed(currentPath) { return currentPath }
    }
    return nil
  }

  private func isClosed(_ directory: String) -> Bool {
    var fileStatus = stat()
    guard stat(directory, &fileStatus) == 0 else { return true }
    let bit = fileStatus.st_uid == user ? S_IXUSR : groups.contains(fileStatus.st_gid) ? S_IXGRP : S_IXOTH
    return user != 0 && fileStatus.st_mode & bit == 0
  }

  /// Makes this user the owner of a directory and its content.
  ///
  /// Files with several hard links keep their owner, because they may belong to others. The content is
  /// changed first. No task can put a link into the directory while this process still owns it.
  package func takeOwnership(_ directory: String) throws(FileError) {
    for entry in try Files.list(directory) {
      let path = "\(directory)/\(entry)"
      var fileStatus = stat()
      guard lstat(path, &fileStatus) == 0 else { continue }
      if fileStatus.st_mode & S_IFMT == S_IFDIR {
        try takeOwnership(path)
      } else if fileStatus.st_nlink == 1 {
        lchown(path, user, gid_t.max)
      }
    }
    guard lchown(directory, user, gid_t.max) == 0 else {
      throw FileError(action: "change the owner of \(directory) to \(name)", errno: errno)
    }
  }
}
