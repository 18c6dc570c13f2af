import ReeveCloud
import ReeveModel
import ReeveRuntime

/// The built-in provider `aws`. Its machines are EC2 instances, and each node has the ID of its instance as its name.
struct AWSProvider: MachineProvider {
  private let pool: MachinePool
  private let options: AWSOptions
  private let tag: String
  private let cache: AWSCache
  private let session: AWSSession
  private let client: EC2Client

  /// The tags by which the master finds its machines. The IAM policy of the manual names the first one.
  private static let clusterTag = "reeve:cluster"
  private static let poolTag = "reeve:pool"
  private static let keyTag = "reeve:key"
  /// A stopped instance counts as alive, so that the scaler terminates it. Its volume still costs money.
  private static let aliveStates = ["pending", "running", "stopping", "stopped"]
  /// The default size of a volume is that of the image, the pool's `disk`, and this much for caches and output.
  private static let spareGiB: Int64 = 20

  /// - Parameters:
  ///   - pool: The pool, with its options.
  ///   - tag: Distinguishes the machines of this cluster from all others.
  ///   - cache: Keeps credentials and new instances from one call to the next.
  /// - Throws: A failure if the options are invalid.
  init(_ pool: MachinePool, tag: String, cache: AWSCache) throws(ProviderFailure) {
    do { options = try AWSOptions(of: pool) } catch { throw ProviderFailure(.invalid, error.message) }
    self.pool = pool
    self.tag = tag
    self.cache = cache
    session = cache.session(profile: options.profile, region: options.region)
    client = EC2Client(session: session)
  }

  func list() async throws(ProviderFailure) -> [ListedMachine] {
    // EC2 can omit a new instance even after it has listed it, and the scaler would give that machine up.
    var unlisted = cache.newInstances(of: pool.name)
    let states = Self.aliveStates + ["shutting-down"] + (unlisted.isEmpty ? [] : ["terminated"])
    let instances: [EC2Instance]
    do { instances = try await client.instances(tagged: ownTags, in: states) } catch {
      throw await failure(error)
    }
    var machines: [ListedMachine] = []
    for instance in instances {
      unlisted[instance.id] = nil
      // An instance with a missing or changed key belongs to no order, and the scaler stops it.
      let key = instance.tags[Self.keyTag].flatMap { TaskName.isValid($0) ? $0 : nil } ?? "unknown"
      var machine = ListedMachine(id: instance.id, key: key, node: instance.id)
      if !Self.aliveStates.contains(instance.state) {
        machine.state = instance.state == "terminated" ? .ended : .stopping
        machine.reason = ScriptAnswer.line(instance.stateReason)
      }
      machines.append(machine)
    }
    return machines + unlisted.map { ListedMachine(id: $0.key, key: $0.value, node: $0.key) }
  }

  func start(count: Int, key: String, userData: String) async throws(ProviderFailure) -> Int {
    do {
      var launch = EC2Launch(try await machineSource(), count: count)
      launch.types = options.types
      launch.subnets = options.subnets
      launch.isSpot = options.isSpot
      launch.tags = ["Name": "reeve-\(pool.name)"].merging(options.tags) { $1 }.merging(tags(of: key)) { $1 }
      launch.userData = Self.userData(running: userData, after: options.setup)
      launch.clientToken = "\(tag)-\(pool.name)-\(key)"
      let ids = try await launchOnce(launch, key: key)
      cache.noteNew(ids, of: pool.name, key: key)
      // The order has succeeded even if this fails. The next order tries again.
      if launch.needsFleet, options.template == nil { try? await client.deleteTemplates(tagged: ownTags) }
      return ids.count
    } catch { throw await failure(error) }
  }

  func stop(_ ids: [String]) async throws(ProviderFailure) {
    do { try await client.terminate(ids) } catch { throw await failure(error) }
    cache.forget(ids)
  }

  private var ownTags: [String: String] { [Self.clusterTag: tag, Self.poolTag: pool.name] }

  private func tags(of key: String) -> [String: String] { ownTags.merging([Self.keyTag: key]) { $1 } }

  /// Starts instances, or returns those that a former leader has started for the key.
  ///
  /// Each call has another invitation, so EC2 rejects a known client token instead of repeating its answer.
  private func launchOnce(_ launch: EC2Launch, key: String) async throws -> [String] {
    do {
      return try await client.launch(launch)
    } catch let error as CloudError where error.code == "IdempotentParameterMismatch" {
      var instances: [EC2Instance] = []
      // EC2 may need some seconds to list them all.
      for pause in [0, 1, 2, 4] where instances.count < launch.count {
        try await Task.sleep(for: .seconds(pause))
        instances = try await client.instances(tagged: tags(of: key), in: Self.aliveStates)
      }
      if !instances.isEmpty { return instances.map(\.id) }
      // The key has no machines. A cluster that has lost its journal uses its keys again.
      var launch = launch
      launch.clientToken = "\(tag)-\(UInt64.random(in: .min ... .max))"
      return try await client.launch(launch)
    }
  }

  /// Describes the machine. It fails before any costs if the node could never join.
  private func machineSource() async throws -> EC2Launch.MachineSource {
    let types = try await checkedTypes()
    if let template = options.template { return .template(template, version: options.templateVersion) }
    var image = EC2Image.amazonLinux(
      architecture: types.first?.architectures == ["arm64"] ? "arm64" : "x86_64"
    )
    if let id = options.image {
      guard let machineImage = try await client.image(id) else {
        throw ProviderFailure(.invalid, "aws has no image \(id) for this account in \(await region)")
      }
      image = machineImage
    }
    if let other = types.first(where: { !$0.architectures.contains(image.architecture) }) {
      throw ProviderFailure(
        .invalid,
        "\(other.name) can't run the pool's image, which is for \(image.architecture)"
      )
    }
    let size = options.volumeGiB ?? image.rootGiB + AWSOptions.wholeGiB(pool.resources.disk) + Self.spareGiB
    guard size >= image.rootGiB else {
      throw ProviderFailure(.invalid, "the volume has \(size)GiB, but the image needs \(image.rootGiB)GiB")
    }
    var machine = EC2Machine(image: image, volumeGiB: size)
    machine.securityGroups = options.securityGroups
    machine.instanceProfile = options.instanceProfile
    machine.keyName = options.keyName
    return .settings(machine)
  }

  /// Returns the pool's instance types, if the region offers them all and each is large enough.
  private func checkedTypes() async throws -> [EC2InstanceType] {
    guard !options.types.isEmpty else { return [] }
    let offered = try await client.instanceTypes(named: options.types)
    let region = await region
    return try options.types.map { name in
      guard let type = offered.first(where: { $0.name == name }) else {
        throw ProviderFailure(.invalid, "aws doesn't offer \(name) in \(region)")
      }
      guard type.cpus * 1_000 >= pool.resources.cpuMillis else {
        let offeredMillis = type.cpus * 1_000
        let needs = pool.resources.cpuMillis
        let message =
          "\(name) has \(Quantity.words(cpuMillis: offeredMillis)), but the pool has \(Quantity.words(cpuMillis: needs))"
        throw ProviderFailure(.invalid, message)
      }
      guard type.memoryBytes > pool.resources.memory else {
        let size = Quantity.text(bytes: type.memoryBytes)
        throw ProviderFailure(.invalid, "\(name) has \(size) of memory, so the pool's memory must be less")
      }
      return type
    }
  }

  private var region: String { get async { (try? await session.region()) ?? "the region" } }

  private func failure(_ error: any Error) async -> ProviderFailure {
    if let failure = error as? ProviderFailure { return failure }
    guard let error = error as? CloudError else { return ProviderFailure(.failed, "\(error)") }
    let types = options.types.isEmpty ? "the template's type" : options.types.joined(separator: " or ")
    return ProviderFailure(error, machines: "\(types)\(options.isSpot ? " (spot)" : "") in \(await region)")
  }
}
