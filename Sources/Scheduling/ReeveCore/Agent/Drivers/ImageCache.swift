import ReeveModel

/// The images of a node, the users that may run them, and the choice of those to remove.
struct ImageCache: Sendable {
  private var rows: [ImageKey: Row] = [:]
  /// The images of attempts, including some that have ended.
  private var pins: [AttemptID: ImageUse] = [:]
  private var isUnstored = false
  private(set) var isUnreported = false

  private struct Row: Sendable {
    var image: CachedImage
    /// The job for which the driver last confirmed the image. `nil`: the next task needs a fetch.
    var confirmedFor: JobID?
    /// The time of use that the disk and the rack know.
    var publishedUse: WallTime
    /// The earliest time for the next removal, after one has failed.
    var keptUntil: Instant?
  }

  /// The precision of the time of use on disk and in the rack. Otherwise each task would cause a write.
  private static let usePrecision = TimeSpan.seconds(60)
  /// A removal usually fails because a container outside Reeve uses the image, and that takes a while.
  private static let removalDelay = TimeSpan.seconds(600)

  init(_ images: [CachedImage] = []) {
    for image in images { rows[image.key] = Row(image: image, publishedUse: image.lastUsed) }
  }

  func has(_ key: ImageKey) -> Bool { rows[key] != nil }

  /// The image if a task can use it without a fetch.
  ///
  /// An image that Reeve hasn't fetched is looked up again for each job, because users may rebuild it.
  func ready(_ key: ImageKey, for user: String, job: JobID) -> ImageUse? {
    guard let row = rows[key], let confirmedJob = row.confirmedFor,
      row.image.isFetched || confirmedJob == job,
      row.image.users.contains(user)
    else { return nil }
    return row.image.imageUse
  }

  /// Whether Reeve has pulled an image into a shared engine, but never with the logins of this user.
  ///
  /// IDs are compared, because an engine has several names and digests for each image.
  func isClosed(_ fetchedImage: FetchedImage, of driver: String, to user: String) -> Bool {
    guard DriverSettings.usesEngine(driver) else { return false }
    let sameImages = rows.values.map(\.image).filter { $0.key.driver == driver && $0.id == fetchedImage.id }
    return (fetchedImage.wasPulled || sameImages.contains(where: \.isFetched))
      && !sameImages.contains { $0.users.contains(user) }
  }

  mutating func add(
    _ fetchedImage: FetchedImage,
    as key: ImageKey,
    for user: String,
    job: JobID,
    at now: WallTime
  ) {
    var image = CachedImage(
      key: key,
      digest: fetchedImage.digest,
      id: fetchedImage.id,
      bytes: fetchedImage.bytes,
      lastUsed: now,
      isFetched: fetchedImage.isNew,
      users: [user]
    )
    if let cachedImage = rows[key]?.image, cachedImage.digest == fetchedImage.digest {
      image.isFetched = cachedImage.isFetched || fetchedImage.isNew
      image.users = cachedImage.users.contains(user) ? cachedImage.users : cachedImage.users + [user]
      if fetchedImage.bytes == 0 { image.bytes = cachedImage.bytes }
    } else if var cachedImage = rows[key]?.image, cachedImage.isFetched, DriverSettings.usesEngine(key.driver)
    {
      // The engine keeps the replaced version without a name.
      cachedImage.key.name = cachedImage.digest
      if !cachedImage.digest.isEmpty {
        rows[cachedImage.key] = Row(image: cachedImage, publishedUse: cachedImage.lastUsed)
      }
    }
    var previousRow = rows[key]
    previousRow?.image.lastUsed = now
    rows[key] = Row(image: image, confirmedFor: job, publishedUse: previousRow?.publishedUse ?? now)
    if previousRow?.image != image { noteChange() }
  }

  /// Keeps an image for an attempt until its end.
  mutating func pin(_ imageUse: ImageUse, for attempt: AttemptID) { pins[attempt] = imageUse }

  mutating func touch(_ key: ImageKey, at now: WallTime) {
    guard let published = rows[key]?.publishedUse else { return }
    rows[key]?.image.lastUsed = now
    guard abs(now.microseconds - published.microseconds) >= Self.usePrecision.microseconds else { return }
    rows[key]?.publishedUse = now
    noteChange()
  }

  /// Lets the next task fetch an image again, because it may have been removed by hand.
  mutating func distrust(_ imageUse: ImageUse) {
    for (key, row) in rows where row.image.imageUse == imageUse { rows[key]?.confirmedFor = nil }
  }

  /// Counts the images of attempts as used, and forgets the attempts that have ended.
  mutating func refreshPins(at now: WallTime, isHeld: (AttemptID) -> Bool) {
    let pinnedImages = Set(pins.values)
    for (key, row) in rows where pinnedImages.contains(row.image.imageUse) { touch(key, at: now) }
    pins = pins.filter { isHeld($0.key) }
  }

  /// Chooses the images to remove, the least recently used first. Images that Reeve hasn't fetched only leave
  /// the table.
  /// - Parameters:
  ///   - settings: the limits.
  ///   - isDiskFull: whether all unused images must go.
  ///   - now: the time.
  ///   - isRemovable: whether the driver of an image works, and has no other call for it.
  /// - Returns: the images that their drivers must remove.
  mutating func takeRemovals(
    _ settings: DriverSettings,
    isDiskFull: Bool,
    at now: Now,
    isRemovable: (ImageKey) -> Bool
  ) -> [ImageKey] {
    let pinnedImages = Set(pins.values)
    let rowsByLastUse = rows.values.sorted {
      ($0.image.lastUsed, $0.image.key) < ($1.image.lastUsed, $1.image.key)
    }
    let fetchedImages = rowsByLastUse.map(\.image).filter(\.isFetched)
    var bytes = fetchedImages.reduce(0.0) { $0 + Double($1.bytes) }
    var count = rows.count
    var removals: [ImageKey] = []
    for row in rowsByLastUse
    where !pinnedImages.contains(row.image.imageUse) && row.keptUntil.map({ $0 <= now.boot }) ?? true {
      let image = row.image
      let isOld = now.wall.microseconds - image.lastUsed.microseconds >= settings.imageLifetime.microseconds
      // The newest image stays. Otherwise each task would fetch an image that exceeds the limit by itself.
      let lacksRoom =
        isDiskFull || bytes > Double(settings.imageBytes) && image.key != fetchedImages.last?.key
      guard isOld || count > Limits.nodeImages || image.isFetched && lacksRoom else { continue }
      if image.isFetched {
        guard isRemovable(image.key) else { continue }
        rows[image.key]?.confirmedFor = nil
        bytes -= Double(image.bytes)
        removals.append(image.key)
      } else {
        drop(image.key)
      }
      count -= 1
    }
    return removals
  }

  mutating func drop(_ key: ImageKey) {
    if rows.removeValue(forKey: key) != nil { noteChange() }
  }

  mutating func delayRemoval(of key: ImageKey, at now: Instant) {
    rows[key]?.keptUntil = now + Self.removalDelay
  }

  private mutating func noteChange() {
    isUnstored = true
    isUnreported = true
  }

  mutating func beginSession() { isUnreported = !rows.isEmpty }

  /// All images, sorted, if they have changed since the last call.
  mutating func takeUnstored() -> [CachedImage]? {
    guard isUnstored else { return nil }
    isUnstored = false
    return rows.values.map(\.image).sorted { $0.key < $1.key }
  }

  /// The images for the rack, if they have changed. Without a digest, a driver keeps nothing on the node.
  mutating func takeReport() -> [NodeImage]? {
    guard isUnreported else { return nil }
    isUnreported = false
    let images = rows.values.map(\.image).filter { !$0.digest.isEmpty }.sorted { $0.key < $1.key }
    return images.prefix(Limits.nodeImages).map {
      NodeImage(
        name: $0.key.name,
        driver: $0.key.driver,
        digest: $0.digest,
        bytes: $0.bytes,
        lastUsed: $0.lastUsed
      )
    }
  }
}
