import Logging
import ReeveCore
import ReeveModel
import ReeveRuntime

// Calls the providers of pools, outside of the core's loop.
extension MasterRuntime {
  /// An invitation outlasts `joinWithin` by this time, which covers the call of the provider.
  private static let invitationMargin = TimeSpan.seconds(120)

  /// Starts the call, and posts exactly one reply later.
  func callProvider(_ call: ProviderCall) {
    Task.detached { [self] in
      do throws(ProviderFailure) { post(.providerReplied(try await reply(to: call))) } catch {
        log.warning(
          "provider failed",
          metadata: [
            "pool": "\(call.pool.name)", "cause": "\(error.cause.rawValue)", "reason": "\(error.message)",
          ]
        )
        post(.providerReplied(call.reply(error)))
      }
    }
  }

  private func reply(to call: ProviderCall) async throws(ProviderFailure) -> ProviderReply {
    let pool = call.pool
    let provider = try pool.makeProvider(tag: token.poolTag, awsCache: awsCache)
    switch call.operation {
    case .list: return .listed(pool: pool.name, .success(try await provider.list()))
    case .start(let count, let key):
      log.notice(
        "starting machines",
        metadata: ["pool": "\(pool.name)", "count": "\(count)", "key": "\(key)"]
      )
      let queueTime = provider.hasQueue ? MachinePool.queueTimeMax : .zero
      let invitation = try await invite(count, within: queueTime + pool.joinWithin)
      do throws(ProviderFailure) {
        let userData = pool.userData(invitation: invitation.text, storage: await storage?.forMachines())
        let started = try await provider.start(count: count, key: key, userData: userData)
        return .started(pool: pool.name, key: key, .success(started))
      } catch {
        // All users see the message, and a script may quote its input. The message may be cut within the secret.
        let start = "\(CredentialRecord.text(ofID: invitation.id))/"
        guard let markerRange = error.message.firstRange(of: start) else { throw error }
        throw ProviderFailure(error.cause, error.message[..<markerRange.upperBound] + "…")
      }
    case .stop(let ids):
      log.notice(
        "stopping machines",
        metadata: ["pool": "\(pool.name)", "ids": "\(ids.joined(separator: ","))"]
      )
      try await provider.stop(ids)
      return .stopped(pool: pool.name, nil)
    }
  }

  private func invite(_ count: Int, within time: TimeSpan) async throws(ProviderFailure) -> Invitation {
    do throws(Refusal) {
      let addresses = try await publishedAddresses()
      let lifetime = time + Self.invitationMargin
      let record = CredentialRecord(
        id: CredentialRecord.randomID(),
        .invitation(usesLeft: UInt32(clamping: count)),
        expires: WallTime(microseconds: WallTime.machine.microseconds + lifetime.microseconds)
      )
      _ = try await access(.create(record))
      return Invitation(id: record.id, at: addresses, signedBy: token)
    } catch { throw ProviderFailure(.failed, "can't invite machines: \(error.message)") }
  }

  /// Waits up to 30 s for the addresses of the masters. A new leader can order machines before it listens.
  private func publishedAddresses() async throws(Refusal) -> [Address] {
    for _ in 0..<300 {
      if let masterAddresses = try? await listeningGroup.value?.group.reachableAddresses() {
        return masterAddresses
      }
      try? await Task.sleep(for: .milliseconds(100))
    }
    throw Refusal(.unavailable, "the master hasn't published its address yet")
  }

  /// Adds problems that the core doesn't know: those of the object storage, and of the master's address.
  func complete(_ view: PoolsView) -> PoolsView {
    var view = view
    for i in view.pools.indices where view.pools[i].neverJoined > 0 {
      guard let address = listeningGroup.value?.own.reachable else { break }
      let advice =
        address.isLoopback
        ? "Read the output of their user data. The master listens only on \(address): if they run on other "
          + "machines, restart it with --address."
        : "Check that the machines can reach the master at \(address), and read the output of their user data."
      view.pools[i].sentence += (view.pools[i].sentence.isEmpty ? "" : " ") + advice
    }
    if let problem = storage?.sentence, let i = view.pools.indices.first {
      view.pools[i].sentence += (view.pools[i].sentence.isEmpty ? "" : " ") + problem
    }
    return view
  }
}
