import Foundation
import ReeveJobFile
import ReeveModel
import ReeveTestSupport
import Testing

/// The options of real scripts. `nil`: missing on this machine.
private let options = Repository.sharedData("sbatch-options.tsv")

@Suite(
  "Real scripts for Slurm",
  .enabled(if: options != nil, "REEVE_SHARED_DATA has no sbatch-options.tsv")
)
struct RealScriptTests {
  /// The others have mistakes, or placeholders where names were removed.
  private static let accepted = 830

  @Test(.slow) func `most scripts from the guides of computing centres are accepted`() throws {
    let rows = try String(contentsOf: #require(options), encoding: .utf8).split(separator: "\n").filter {
      $0.first != "#"
    }
    var reasons: [String] = []
    for row in rows {
      // The data set also has a placeholder for the types of mail.
      let text: String = String(row).replacingOccurrences(of: "mail-type=NAME", with: "mail-type=END")
      let lines = text.split(separator: "\t").dropFirst().map { "#SBATCH \($0)\n" }
      do throws(Refusal) {
        let script = try Script.read(Array("#!/bin/bash\n\(lines.joined())srun ./program\n".utf8))
        try Self.validate(script.directives.slurmRequest().allocation)
      } catch { reasons.append(error.text) }
    }
    #expect(rows.count == 861)
    let shown = Set(reasons.map { $0.drop { $0 != "#" } }).sorted().joined(separator: "\n")
    #expect(
      rows.count - reasons.count >= Self.accepted,
      "\(rows.count - reasons.count) are accepted:\n\(shown)"
    )
  }

  /// Validates the task that the script becomes.
  private static func validate(_ allocation: SlurmAllocation) throws(Refusal) {
    var template = TaskTemplate(command: ["true"], constraints: allocation.constraints)
    template.resources.cpuMillis = allocation.cpuMillis ?? 1_000
    template.resources.memory = allocation.memoryBytes(cpuMillis: template.resources.cpuMillis) ?? 64 << 20
    template.placement.units = allocation.units.map { CustomResourceAmount($0.key, $0.value) }.inOrder
    template.placement.isExclusive = allocation.needsWholeNode
    template.nodes = Int(allocation.nodes)
    try template.validate(at: "tasks[0]")
  }
}
