import Foundation
import ReeveCloud
import ReeveRuntime

/// Asks the metadata service of a cloud whether this machine will be taken away.
final class NoticeService: Sendable {
  let cloud: SpotCloud
  private let environment: [String: String]
  private let http: CloudHTTP
  private let instance: InstanceMetadata
  /// The name of this machine at Azure, whose events also concern its neighbours.
  private let azureName = LatestValue<String>()

  /// The address of the service in all three clouds.
  private static let metadataHost = "169.254.169.254"
  private static let timeout = Duration.seconds(1)
  /// The shortest time that a notice gives, in seconds. The clock of a new machine may be ahead.
  private static let timeMin = 5.0

  init(_ cloud: SpotCloud, environment: [String: String]) {
    self.cloud = cloud
    self.environment = environment
    http = CloudHTTP(environment: environment)
    instance = InstanceMetadata(environment: environment, timeout: Self.timeout)
  }

  /// - Returns: `nil` if no interruption is announced.
  /// - Throws: an error if the service doesn't answer, or its answer isn't valid.
  func notice() async throws -> InterruptionNotice? {
    switch cloud {
    case .aws: try await awsNotice()
    case .gcp: try await googleNotice()
    case .azure: try await azureNotice()
    }
  }

  /// Limits an announced time to the longest notice of its cloud, in seconds, because clocks can be wrong.
  private static func deadline(_ announced: Date?, within secondsMax: Double) -> Date {
    Date(timeIntervalSinceNow: min(secondsMax, max(timeMin, announced?.timeIntervalSinceNow ?? 0)))
  }

  private func get(_ url: String, headers: [String: String]) async throws -> String {
    let response = try await http.send(CloudRequest("GET", url, headers: headers), timeout: Self.timeout)
    guard response.isSuccess else { throw CloudError(.invalid, "\(url) answered with \(response.status)") }
    return response.text.trimmingCharacters(in: .whitespacesAndNewlines)
  }

  private static func unexpected(_ text: String) -> CloudError {
    CloudError(.invalid, "unexpected answer \(String(text.prefix(80)).debugDescription)")
  }

  private static func object(_ text: String) -> [String: Any] {
    (try? JSONSerialization.jsonObject(with: Data(text.utf8))) as? [String: Any] ?? [:]
  }

  /// Reads a time such as `Mon, 11 Apr 2022 22:26:58 GMT`.
  private static func httpDate(_ text: String) -> Date? {
    let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
    let words = text.split(separator: " ").map(String.init)
    guard words.count == 6, let month = months.firstIndex(of: words[2]) else { return nil }
    return try? Date(
      "\(words[3])-\(month < 9 ? "0" : "")\(month + 1)-\(words[1])T\(words[4])Z",
      strategy: .iso8601
    )
  }

  /// See "Spot Instance interruption notices" in the EC2 User Guide. They come two minutes ahead.
  private func awsNotice() async throws -> InterruptionNotice? {
    guard let text = try await instance.get("meta-data/spot/instance-action") else { return nil }
    let answer = Self.object(text)
    guard let action = answer["action"] as? String, ["terminate", "stop", "hibernate"].contains(action),
      let time = try? Date(answer["time"] as? String ?? "", strategy: .iso8601)
    else { throw Self.unexpected(text) }
    return InterruptionNotice(
      cause: "AWS will \(action) the instance",
      deadline: Self.deadline(time, within: 120)
    )
  }

  /// See "Spot VMs" in the manual of Compute Engine. The machine has 30 seconds, of which a poll takes some.
  private func googleNotice() async throws -> InterruptionNotice? {
    let host = environment["GCE_METADATA_HOST"] ?? Self.metadataHost
    let url = "http://\(host)/computeMetadata/v1/instance/preempted"
    switch try await get(url, headers: ["metadata-flavor": "Google"]) {
    case "FALSE": return nil
    case "TRUE":
      return InterruptionNotice(
        cause: "Google Cloud will preempt the VM",
        deadline: Date(timeIntervalSinceNow: 28)
      )
    case let text: throw Self.unexpected(text)
    }
  }

  /// See "Scheduled Events for Linux VMs" in Azure's manual. Evictions come 30 seconds ahead, deletions up to
  /// 15 minutes. The machine survives all other events.
  private func azureNotice() async throws -> InterruptionNotice? {
    let base =
      (environment["AZURE_POD_IDENTITY_AUTHORITY_HOST"] ?? "http://\(Self.metadataHost)") + "/metadata"
    let headers = ["metadata": "true"]
    if azureName.value == nil {
      let url = "\(base)/instance/compute/name?api-version=2021-02-01&format=text"
      azureName.value = try await get(url, headers: headers)
    }
    let text = try await get("\(base)/scheduledevents?api-version=2020-07-01", headers: headers)
    guard let events = Self.object(text)["Events"] as? [[String: Any]] else { throw Self.unexpected(text) }
    let notices = events.compactMap { event -> InterruptionNotice? in
      guard let verb = ["Preempt": "evict", "Terminate": "delete"][event["EventType"] as? String],
        let machines = event["Resources"] as? [String], machines.contains(azureName.value ?? "")
      else { return nil }
      // An event that has begun has no time.
      let time = Self.httpDate(event["NotBefore"] as? String ?? "")
      return InterruptionNotice(
        cause: "Azure will \(verb) the VM",
        deadline: Self.deadline(time, within: 900)
      )
    }
    return notices.min { $0.deadline < $1.deadline }
  }
}
