package import ReeveModel

/// The start or the result of a call to a driver.
package enum DriverEvent: Sendable {
  /// `nil`: the check has failed.
  case checked(String, DriverAbilities?)
  case fetched(ImageKey, FetchedImage)
  /// A fetch has failed or was stopped. The text is the message for its tasks.
  case fetchFailed(ImageKey, FailureReason, String)
  /// The image is gone, or its driver can't remove images.
  case removed(ImageKey)
  case removalFailed(ImageKey)
  /// The processes of an attempt have ended. Its result follows when its driver has cleaned up.
  case cleanUpBegan(AttemptID)
}

/// A call to a driver. Only one fetch or removal runs for each image at a time, and each gets one event.
package enum DriverEffect: Equatable, Sendable {
  /// Fetches an image with the registry logins of a job's owner.
  case fetch(ImageKey, user: String, PullPolicy)
  /// Stops a fetch for which no launch waits any more.
  case stopFetch(ImageKey)
  case remove(ImageKey)
  /// Replaces the table of images on disk.
  case store([CachedImage])
}

/// The tasks that a healthy driver accepts.
package struct DriverAbilities: Hashable, Sendable {
  /// Empty: the driver takes no images.
  package var kinds: [ImageKind] = [.registry]
  /// Whether the driver also gets tasks that don't name it.
  package var isDefault = true

  /// Reads the lines `images: KIND…` and `default: no` in the output of `check`.
  package init(parsing output: String) {
    for line in output.split(whereSeparator: \.isNewline) {
      let words = line.split(whereSeparator: \.isWhitespace)
      if words.first == "images:" { kinds = ImageKind.allCases.filter { words.contains($0.rawValue[...]) } }
      if words == ["default:", "no"] { isDefault = false }
    }
  }
}

/// The result of a successful fetch.
package struct FetchedImage: Hashable, Sendable {
  /// Empty: the driver printed none.
  package var digest: String
  /// The same for all names of the image, unlike the digest in a registry. The default is the digest.
  package var id: String
  /// 0: unknown.
  package var bytes: Int64
  /// Whether this fetch has brought the image to the node.
  package var isNew: Bool
  /// Whether another call of the driver may have pulled the image for another user, even if it was killed.
  package var wasPulled: Bool

  /// Reads `DIGEST [BYTES] [id=ID] [new|pulled]` in the last line of the output of `fetch`.
  package init(parsing output: String) {
    let words = output.split(whereSeparator: \.isNewline).last?.split(whereSeparator: \.isWhitespace) ?? []
    digest = ImageUse(driver: "", digest: String(words.first ?? "")).digest
    bytes = (words.dropFirst().first.flatMap { Int64($0) } ?? 0).clamped(to: Limits.amounts)
    id = words.dropFirst().first { $0.hasPrefix("id=") }.map { String($0.dropFirst(3)) } ?? digest
    isNew = words.dropFirst().contains("new")
    wasPulled = words.dropFirst().contains("pulled")
  }
}
