import Foundation
import ReeveAgent
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Spot machines", .timeLimit(.minutes(10))) struct SpotMachineTests {
    @Test(arguments: [
      ("sys_vendor", "Amazon EC2", SpotCloud.aws), ("bios_version", "4.11.amazon", .aws),
      ("product_name", "Google Compute Engine", .gcp),
      ("chassis_asset_tag", "7783-7084-3265-9085-8269-3286-77", .azure),
      ("sys_vendor", "Microsoft Corporation", nil),
    ])
    func `the firmware names the cloud`(file: String, text: String, cloud: SpotCloud?) async throws {
      try await TemporaryCluster.prepare { files in
        try "\(text)\n".write(toFile: "\(files.directory)/\(file)", atomically: false, encoding: .utf8)
        #expect(SpotCloud.detect(in: files.directory) == cloud)
      }
    }
  }
}
