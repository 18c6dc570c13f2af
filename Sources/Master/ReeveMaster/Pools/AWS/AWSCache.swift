import ReeveCloud
import ReeveRuntime
import Synchronization

/// Keeps the state of the provider `aws` between its calls. A new leader starts without any.
final class AWSCache: Sendable {
  private struct NewInstance {
    let pool: String
    let key: String
    let expires = ContinuousClock.now + AWSCache.consistencyTime
  }

  /// Sessions by profile and region. Each one renews its credentials.
  private let sessions = Mutex<[[String?]: AWSSession]>([:])
  private let instances = Mutex<[String: NewInstance]>([:])

  /// The time after a launch in which EC2 may omit an instance from its lists. It usually takes seconds.
  private static let consistencyTime = Duration.seconds(120)

  func session(profile: String?, region: String?) -> AWSSession {
    sessions.withLock { sessions in
      let session =
        sessions[[profile, region]]
        ?? AWSSession(profile: profile, region: region, checkCommand: FileTrust.check(credentialProcess:))
      sessions[[profile, region]] = session
      return session
    }
  }

  func noteNew(_ ids: [String], of pool: String, key: String) {
    instances.withLock { for id in ids { $0[id] = NewInstance(pool: pool, key: key) } }
  }

  /// Forgets instances that were terminated.
  func forget(_ ids: [String]) { instances.withLock { for id in ids { $0[id] = nil } } }

  /// Returns the keys of the pool's new instances, by ID.
  func newInstances(of pool: String) -> [String: String] {
    instances.withLock { instances in
      instances = instances.filter { $0.value.expires > .now }
      return instances.filter { $0.value.pool == pool }.mapValues(\.key)
    }
  }
}
