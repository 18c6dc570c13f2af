import ReeveModel

// Drivers: a launch with a container gets a driver, and waits until that has the image.
extension AgentCore {
  mutating func handleDriverEvent(_ event: DriverEvent, at now: Now) {
    switch event {
    case .checked(let name, let abilities):
      let previousAttributes = identity.announced
      identity.drivers.recordCheck(abilities, of: name, failuresMax: settings.healthFailures)
      if identity.announced != previousAttributes { outbox.enqueue(attributes: identity.announced) }
      removeImages(at: now)
    case .fetched(let key, let fetchedImage): fetched(key, fetchedImage, at: now)
    case .fetchFailed(let key, let reason, let message): fetchFailed(key, reason, message, at: now)
    case .removed(let key):
      files.images.drop(key)
      endRemoval(key)
    case .removalFailed(let key):
      files.images.delayRemoval(of: key, at: now.boot)
      endRemoval(key)
    case .cleanUpBegan(let attempt): files.cleanUps.begin(attempt, at: now.boot)
    }
    storeImages()
    startWaiting(at: now)
  }

  /// Chooses the driver of a launch that has its resources, and prepares the launch when its image is there.
  mutating func prepareContainer(_ container: ContainerSpec, of spawn: AgentEffect.Spawn, at now: Now) {
    let user = settings.drivers.separatesUsers ? spawn.shared.user : ""
    func key(_ driver: String) -> ImageKey {
      ImageKey(driver: driver, name: container.image, owner: DriverSettings.usesEngine(driver) ? "" : user)
    }
    switch identity.drivers.choose(for: container, hasImage: { files.images.has(key($0)) }) {
    case .lost: withdraw(spawn.attempt)
    case .impossible(let reason, let message): abandon(spawn, reason, message, at: now)
    case .driver(let driver) where container.image.isEmpty:
      prepare(spawn, with: ImageUse(driver: driver), at: now)
    case .driver(let driver):
      if container.pull != .always,
        let imageUse = files.images.ready(key(driver), for: user, job: spawn.fileID)
      {
        files.images.touch(key(driver), at: now.wall)
        storeImages()
        return prepare(spawn, with: imageUse, at: now)
      }
      files.imageStaging.add(.init(spawn: spawn, user: user, pull: container.pull), for: key(driver))
      enqueueDriverEffect(files.imageStaging.startFetch(key(driver)))
    }
  }

  private mutating func prepare(_ spawn: AgentEffect.Spawn, with imageUse: ImageUse, at now: Now) {
    var spawn = spawn
    spawn.image = imageUse
    files.images.pin(imageUse, for: spawn.attempt)
    prepare(spawn, at: now)
  }

  private mutating func fetched(_ key: ImageKey, _ fetchedImage: FetchedImage, at now: Now) {
    guard let fetch = files.imageStaging.endFetch(key) else { return }
    let imageUse = ImageUse(driver: key.driver, digest: fetchedImage.digest)
    let hasAskedRegistry = fetchedImage.isNew || fetch.pull == .always || fetch.checksAccess
    if hasAskedRegistry || !settings.drivers.separatesUsers
      || !files.images.isClosed(fetchedImage, of: key.driver, to: fetch.user)
    {
      files.images.add(fetchedImage, as: key, for: fetch.user, job: fetch.job, at: now.wall)
      let servedLaunches = files.imageStaging.takeLaunches(key) {
        $0.user == fetch.user && ($0.pull != .always || fetch.pull == .always)
      }
      for spawn in servedLaunches { prepare(spawn, with: imageUse, at: now) }
      removeImages(at: now)
    } else if fetch.pull == .never {
      let message =
        "The image \(key.name.quoted) was pulled with the registry login of another user. Use --pull "
        + "missing, so that the registry can check your access."
      fail(after: fetch, of: key, .imageMissing, message, at: now)
    } else if !fetch.isStopped {
      enqueueDriverEffect(files.imageStaging.checkAccess(key, after: fetch))
    }
    enqueueDriverEffect(files.imageStaging.startFetch(key))
  }

  private mutating func fetchFailed(_ key: ImageKey, _ reason: FailureReason, _ text: String, at now: Now) {
    guard let fetch = files.imageStaging.endFetch(key) else { return }
    let cause = "Another user has pulled the image, so the registry must confirm your access. "
    // Launches that arrived after the stop get a fetch of their own.
    if !fetch.isStopped {
      fail(after: fetch, of: key, reason, (fetch.checksAccess ? cause : "") + text, at: now)
    }
    enqueueDriverEffect(files.imageStaging.startFetch(key))
  }

  /// Ends the launches for which the same fetch would run. Those with other logins or policies may succeed.
  private mutating func fail(
    after fetch: ImageStaging.RunningFetch,
    of key: ImageKey,
    _ reason: FailureReason,
    _ message: String,
    at now: Now
  ) {
    let failedLaunches = files.imageStaging.takeLaunches(key) {
      $0.user == fetch.user && $0.pull == fetch.pull
    }
    for spawn in failedLaunches { abandon(spawn, reason, message, at: now) }
  }

  /// Stops fetches after launches were cancelled or recalled, because one that hangs would delay others.
  mutating func stopUnwantedFetches() {
    for effect in files.imageStaging.stopUnwanted() { enqueueDriverEffect(effect) }
  }

  private mutating func removeImages(at now: Now) {
    files.images.refreshPins(at: now.wall) { [attempts] in attempts[$0] != nil }
    let healthyDrivers = identity.drivers.healthy
    let staging = files.imageStaging
    // The sizes of images that are being removed would be counted again.
    guard !staging.isRemoving else { return }
    let keys = files.images.takeRemovals(settings.drivers, isDiskFull: isDiskFull, at: now) {
      healthyDrivers.contains($0.driver) && !staging.isBusy($0)
    }
    for key in keys {
      files.imageStaging.startRemoval(key)
      enqueueDriverEffect(.remove(key))
    }
  }

  private mutating func endRemoval(_ key: ImageKey) {
    files.imageStaging.endRemoval(key)
    enqueueDriverEffect(files.imageStaging.startFetch(key))
  }

  private mutating func storeImages() { enqueueDriverEffect(files.images.takeUnstored().map { .store($0) }) }

  private mutating func enqueueDriverEffect(_ effect: DriverEffect?) {
    if let effect { turn.fetches.append(.driver(effect)) }
  }
}
