import Foundation
import ReeveAgent
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Spot machines", .timeLimit(.minutes(10))) struct SpotMachineTests {
    @Test(arguments: [
      "aws", "gcp", "azure", "sigterm_to_all_processes", "restart_after_sigterm",
      "without_master_and_rack_scheduler", "holder_of_the_only_copy", "plain_sigterm_and_withdrawn_notice",
      "outputs_of_a_pool", "only_machine_of_a_pool",
    ])
    func `an interrupted node passes its tasks on`(test: String) async throws {
      try await TemporaryCluster.prepare { files in
        let script = Example.root.appending(path: "Tests/Integration/interruptions/test_interruptions.py")
          .path
        let ended = try await files.shell(
          "python3 -B '\(script)' InterruptionTests.test_\(test)",
          within: .seconds(480)
        )
        #expect(ended.status == 0, "\(ended.stderr)")
      }
    }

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
