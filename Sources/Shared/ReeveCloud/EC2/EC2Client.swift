/// An EC2 instance with its state and tags.
package struct EC2Instance: Sendable {
  package var id: String
  /// `pending`, `running`, `stopping`, `stopped`, `shutting-down` or `terminated`.
  package var state: String
  /// The cause of the last change of the state. Empty: unknown.
  package var stateReason: String
  package var tags: [String: String]
}

/// The hardware of an instance type.
package struct EC2InstanceType: Sendable {
  package var name: String
  package var cpus: Int64
  package var memoryBytes: Int64
  /// For example `x86_64` or `arm64`.
  package var architectures: [String]
}

/// A machine image (AMI).
package struct EC2Image: Sendable {
  /// The ID, or a reference that EC2 resolves at each launch.
  package var id: String
  package var architecture: String
  package var rootDevice: String
  /// The smallest possible size of the root volume.
  package var rootGiB: Int64

  /// The newest Amazon Linux 2023. AWS publishes its ID in each region as a parameter of Systems Manager.
  package static func amazonLinux(architecture: String) -> EC2Image {
    let id = "resolve:ssm:/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-\(architecture)"
    return EC2Image(id: id, architecture: architecture, rootDevice: "/dev/xvda", rootGiB: 8)
  }
}

/// Calls the Query API of EC2, in the region of a session. All functions throw `CloudError`.
///
/// EC2 is eventually consistent: for some seconds, its answers can lack a resource that was just created.
package struct EC2Client: Sendable {
  private let session: AWSSession

  /// The most instances in one answer or request.
  private static let pageSize = 1_000
  /// Errors by which one instance prevents the termination of all others in the same request.
  private static let errorsOfOneInstance = [
    "InvalidInstanceID.NotFound", "OperationNotPermitted", "UnauthorizedOperation",
  ]

  package init(session: AWSSession) { self.session = session }

  /// Returns the instances that have all these tags, and one of these states.
  package func instances(tagged tags: [String: String], in states: [String]) async throws -> [EC2Instance] {
    var query = EC2Query(["MaxResults": "\(Self.pageSize)"])
    query.filter(by: ["instance-state-name": states], tags: tags)
    let reservations = try await items("reservationSet", of: "DescribeInstances", query)
    return try reservations.flatMap { $0.items("instancesSet") }.map { item in
      let tags = try item.items("tagSet").map { (try $0.required("key"), $0.text("value") ?? "") }
      return EC2Instance(
        id: try item.required("instanceId"),
        state: try item.required("instanceState", "name"),
        stateReason: item.text("stateReason", "message") ?? "",
        tags: Dictionary(tags) { first, _ in first }
      )
    }
  }

  /// Returns those of the named types that the region offers.
  package func instanceTypes(named names: [String]) async throws -> [EC2InstanceType] {
    var query = EC2Query()
    query.filter(by: ["instance-type": names])
    return try await items("instanceTypeSet", of: "DescribeInstanceTypes", query).map { item in
      EC2InstanceType(
        name: try item.required("instanceType"),
        cpus: Int64(Int32(try item.required("vCpuInfo", "defaultVCpus")) ?? 0),
        memoryBytes: Int64(Int32(try item.required("memoryInfo", "sizeInMiB")) ?? 0) << 20,
        architectures: item["processorInfo"]?.items("supportedArchitectures").map(\.text) ?? []
      )
    }
  }

  /// Returns an image. `nil`: the region doesn't have it, or the account may not use it.
  package func image(_ id: String) async throws -> EC2Image? {
    let images: [XMLTree]
    do {
      images = try await items("imagesSet", of: "DescribeImages", EC2Query(["ImageId.1": id]))
    } catch let error as CloudError where error.code?.hasPrefix("InvalidAMIID.") == true { return nil }
    guard let image = images.first else { return nil }
    let device = try image.required("rootDeviceName")
    let root = image.items("blockDeviceMapping").first { $0.text("deviceName") == device }
    return EC2Image(
      id: id,
      architecture: try image.required("architecture"),
      rootDevice: device,
      rootGiB: Int64(root?.text("ebs", "volumeSize").flatMap { Int32($0) } ?? 0)
    )
  }

  /// Terminates instances. Unknown IDs are no error. If one instance fails, the others are still terminated.
  package func terminate(_ ids: [String]) async throws {
    guard !ids.isEmpty else { return }
    if ids.count <= Self.pageSize {
      var query = EC2Query()
      query.set("InstanceId", to: ids)
      do {
        try await call("TerminateInstances", query)
        return
      } catch let error as CloudError where Self.errorsOfOneInstance.contains(error.code ?? "") {
        if ids.count == 1, error.code == "InvalidInstanceID.NotFound" { return }
        if ids.count == 1 { throw error }
      }
    }
    var failure: (any Error)?
    for half in [ids[..<(ids.count / 2)], ids[(ids.count / 2)...]] {
      do { try await terminate(Array(half)) } catch { failure = failure ?? error }
    }
    if let failure { throw failure }
  }

  /// Tries only three times, because another pool may have the machines sooner.
  @discardableResult func call(_ action: String, _ query: EC2Query) async throws -> XMLTree {
    try await session.query(
      service: "ec2",
      version: "2016-11-15",
      action: action,
      query.parameters,
      retry: RetryPolicy(attempts: 3)
    )
  }

  /// Returns the items of a list, from all pages of the answer.
  func items(_ list: String, of action: String, _ query: EC2Query) async throws -> [XMLTree] {
    var query = query
    var items = [XMLTree]()
    var tokens = Set<String>()
    while true {
      let page = try await call(action, query)
      // Otherwise the page of a proxy would look like an empty list.
      guard page.name == "\(action)Response" else {
        throw CloudError(.corrupt, "the answer to \(action) isn't from EC2")
      }
      items += page.items(list)
      guard let token = page.text("nextToken"), !token.isEmpty else { return items }
      guard tokens.insert(token).inserted else { throw CloudError(.corrupt, "\(action) repeats a page") }
      query["NextToken"] = token
    }
  }
}

extension XMLTree {
  /// The elements of a list in an answer of EC2.
  func items(_ list: String) -> [XMLTree] { self[list]?.all("item") ?? [] }

  /// The text of an element that an answer of EC2 must have.
  func required(_ path: String...) throws -> String {
    guard let text = path.reduce(self as XMLTree?, { $0?[$1] })?.text, !text.isEmpty else {
      throw CloudError(.corrupt, "an answer of EC2 has no \(path.joined(separator: "."))")
    }
    return text
  }
}
