import Foundation
package import ReeveModel
import ReeveRuntime

/// The ways in which an agent learns that its machine will be taken away.
package struct InterruptionOptions: Sendable {
  /// The cloud whose metadata service announces interruptions. `nil`: none is asked.
  package var cloud: SpotCloud?
  /// The time that the machine has left after SIGTERM. `nil`: SIGTERM ends only the agent.
  package var shutdownGrace: TimeSpan?
  /// The known end of the machine, and the earlier time at which the node drains itself. `nil`: it has none.
  let plannedEnd: (drain: WallTime, deadline: WallTime)?

  package init(cloud: SpotCloud? = nil, shutdownGrace: TimeSpan? = nil, endsAt: WallTime? = nil) {
    plannedEnd = endsAt.map { end in
      let lifetime = TimeSpan(microseconds: max(0, end.microseconds - WallTime.machine.microseconds))
      return (
        WallTime(microseconds: end.microseconds - NodeLifetime.drainTime(of: lifetime).microseconds), end
      )
    }
    self.cloud = cloud
    self.shutdownGrace = shutdownGrace
  }
}

/// A cloud that announces the end of its spot machines.
package enum SpotCloud: String, Sendable, CaseIterable {
  case aws
  case gcp
  case azure

  /// Finds the cloud of this machine in its firmware tables, as cloud-init does.
  /// - Parameter directory: the kernel's directory with these tables.
  /// - Returns: `nil` if the machine is in none of these clouds.
  package static func detect(in directory: String = "/sys/class/dmi/id") -> SpotCloud? {
    func has(_ text: String, in file: String) -> Bool {
      (try? String(contentsOfFile: "\(directory)/\(file)", encoding: .utf8))?.contains(text) ?? false
    }
    if has("Amazon EC2", in: "sys_vendor") || has("amazon", in: "bios_version") { return .aws }
    if has("Google Compute Engine", in: "product_name") { return .gcp }
    return has("7783-7084-3265-9085-8269-3286-77", in: "chassis_asset_tag") ? .azure : nil
  }
}
