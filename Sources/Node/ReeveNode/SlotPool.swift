import Glibc

/// The slots of a node.
///
/// The archive takes output and files out of a slot, so that it can be reused. If a task has damaged the
/// slot, it is moved away with everything in it, and a new one is created under its number.
package struct SlotPool {
  private let directory: String
  private let archive: AttemptArchive
  /// Used from the end. The supervisor still has the files of the last slot open.
  private var freeSlots: [Slot] = []
  private var unmade: [Slot] = []
  private var next = 0
  /// The user of the last task in each slot, by its number. Slots of an earlier agent are missing.
  private var lastUserBySlot: [Int: UInt32] = [:]
  private let ownUser = geteuid()

  /// Finds the slots that earlier agents have left.
  ///
  /// - Parameters:
  ///   - directory: the node's directory, which must exist.
  ///   - archive: the archive of the node, for files that tasks have left.
  ///   - inUse: the slots of all attempts that the supervisor has reported, running or ended. All others are
  ///     free. If they contain files, they are moved to the archive's `orphans`.
  /// - Throws: if the directories can't be created, read or moved.
  package init(directory: String, archive: AttemptArchive, inUse: Set<Slot>) throws {
    self.directory = directory
    self.archive = archive
    try Files.makePassage("\(directory)/slots")
    let existingSlots = Set(try Files.list("\(directory)/slots").compactMap { Slot(path: "slots/\($0)") })
    next = (existingSlots.union(inUse).map(\.number).max() ?? -1) + 1
    for slot in existingSlots.subtracting(inUse).sorted(by: { $0.number > $1.number }) {
      archive.discard("\(directory)/\(slot.temporary)")
      if isClean(slot) {
        freeSlots.append(slot)
      } else {
        try archive.takeOrphan(slot) { try moveAway(slot, to: $0) }
        unmade.append(slot)
      }
    }
    let knownSlots = existingSlots.union(inUse)
    unmade += (0..<next).map(Slot.init).filter { !knownSlots.contains($0) }
  }

  /// Takes a slot with an empty `work/`, `stdout` and `stderr`.
  ///
  /// - Parameters:
  ///   - user: the user of the task. `nil`: the user of this process.
  ///   - isOwn: whether this process must own `work/`, see `Slot.renew`.
  /// - Returns: a slot that no task has deleted, locked or replaced, and that no other user has open.
  /// - Throws: if no slot can be created.
  package mutating func acquireSlot(for user: UInt32? = nil, isOwn: Bool = false) throws -> Slot {
    let user = user ?? ownUser
    while let slot = takeFree(preferring: user) {
      if isUsable(slot), hasStreams(slot), (try? prepare(slot, for: user, isOwn: isOwn)) != nil {
        return slot
      }
      // A task has changed this slot since it became free. If it can't be moved away, it is never used again.
      // Otherwise the next task would find the changes.
      do {
        try archive.takeOrphan(slot) { try moveAway(slot, to: $0) }
        unmade.append(slot)
      } catch {}
    }
    let slot = unmade.last ?? Slot(number: next)
    try make(slot)
    if unmade.popLast() == nil { next += 1 }
    lastUserBySlot[slot.number] = user
    return slot
  }

  /// Prefers a slot of the same user, because it needs no new files.
  private mutating func takeFree(preferring user: UInt32) -> Slot? {
    guard let index = freeSlots.lastIndex(where: { lastUserBySlot[$0.number] == user }) else {
      return freeSlots.popLast()
    }
    return freeSlots.remove(at: index)
  }

  private mutating func prepare(_ slot: Slot, for user: UInt32, isOwn: Bool) throws(FileError) {
    guard lastUserBySlot[slot.number] == user else {
      try slot.replaceFiles(in: directory)
      let temporary = "\(directory)/\(slot.temporary)"
      // On a full disk, the move can fail. The next user must not get the directory then.
      guard archive.discard(temporary) != nil || rmdir(temporary) == 0 || errno == ENOENT else {
        throw FileError(action: "remove \(slot.temporary)", errno: errno)
      }
      lastUserBySlot[slot.number] = user
      return
    }
    if isOwn { try slot.renew(in: directory) }
  }

  private func make(_ slot: Slot) throws {
    let path = "\(directory)/\(slot.path)"
    // A task may have deleted or locked the parent of all slots.
    if !Files.isUsableDirectory("\(directory)/slots") {
      if !Files.unlock("\(directory)/slots") { try Files.makePassage("\(directory)/slots") }
    }
    try Files.makePassage(path)
    try Files.makeDirectory("\(path)/work")
    for name in ["stdout", "stderr"] { try Files.makeEmptyFile("\(path)/\(name)") }
  }

  /// Returns whether the slot's directories still exist and are usable.
  private func isUsable(_ slot: Slot) -> Bool {
    let path = "\(directory)/\(slot.path)"
    return Files.isUsableDirectory(path) && Files.isUsableDirectory("\(path)/work")
  }

  /// Whether both streams have a file. The supervisor can't replace a directory with one.
  private func hasStreams(_ slot: Slot) -> Bool {
    ["stdout", "stderr"].allSatisfy { Files.size("\(directory)/\(slot.path)/\($0)") != nil }
  }

  /// Takes a slot back when its attempt has ended.
  ///
  /// - Parameters:
  ///   - slot: the slot, from `acquireSlot` or from the supervisor's report.
  ///   - changes: the parts that the attempt or the agent has written to.
  ///   - attempt: the attempt, under which the archive keeps the files.
  /// - Throws: if the slot can't be emptied or moved. The pool then never uses it again.
  package mutating func giveBack(
    _ slot: Slot,
    _ changes: SlotChanges,
    of attempt: @autoclosure () -> ArchivedAttempt
  ) throws {
    guard !changes.isEmpty else { return freeSlots.append(slot) }
    let attempt = attempt()
    if !changes.contains(.work) || isWhole(slot) {
      do {
        try archive.store(attempt, from: "\(directory)/\(slot.path)", changes)
        return freeSlots.append(slot)
      } catch {
        // The disk may be full. Moving the slot needs no space.
      }
    }
    try archive.takeSlot(of: attempt) { try moveAway(slot, to: $0) }
    unmade.append(slot)
  }

  /// Moves free slots with files to the trash. Another task of their last user can still write to them.
  package mutating func discardFilledSlots() {
    for slot in freeSlots {
      let hasTemporaryFiles = (try? Files.list("\(directory)/\(slot.temporary)").isEmpty) == false
      guard hasTemporaryFiles || !isClean(slot), archive.discard("\(directory)/\(slot.path)") != nil else {
        continue
      }
      freeSlots.removeAll { $0 == slot }
      unmade.append(slot)
    }
  }

  /// Returns whether the slot has exactly its usual parts, with their usual types.
  private func isWhole(_ slot: Slot) -> Bool {
    guard isUsable(slot), hasStreams(slot), let entries = try? Files.list("\(directory)/\(slot.path)") else {
      return false
    }
    return entries.allSatisfy(["work", Slot.temporaryName, "stdout", "stderr"].contains)
  }

  private func isClean(_ slot: Slot) -> Bool {
    guard isWhole(slot) else { return false }
    let path = "\(directory)/\(slot.path)"
    for name in ["stdout", "stderr"] where Files.size("\(path)/\(name)") ?? 0 > 0 { return false }
    return (try? Files.list("\(path)/work").isEmpty) == true
  }

  /// Renames the slot's directory, unless a task has deleted it. Adds a number if the name is taken.
  private func moveAway(_ slot: Slot, to destination: String) throws {
    let path = "\(directory)/\(slot.path)"
    var fileStatus = stat()
    guard lstat(path, &fileStatus) == 0 else {
      if errno == ENOENT || errno == ENOTDIR { return }
      if errno == EACCES, Files.unlock("\(directory)/slots") { return try moveAway(slot, to: destination) }
      throw FileError(action: "inspect \(slot.path)", errno: errno)
    }
    guard fileStatus.st_mode & S_IFMT == S_IFDIR else {
      guard unlink(path) == 0 else { throw FileError(action: "remove \(slot.path)", errno: errno) }
      return
    }
    var target = destination
    var number = 1
    while true {
      // This replaces an empty directory of that name, which contains nothing to keep.
      if rename(path, target) == 0 { return }
      let reason = errno
      // Moving a directory requires write permission to it.
      if reason == EACCES, Files.unlock(path) { continue }
      guard reason == ENOTEMPTY || reason == EEXIST || reason == ENOTDIR else {
        throw FileError(action: "move \(slot.path) to \(target)", errno: reason)
      }
      target = "\(destination).\(number)"
      number += 1
    }
  }
}
