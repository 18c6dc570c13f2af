import Foundation
import ReeveNode
import Testing

@Suite("GPUs of a machine") struct GPUTests {
  /// Finds the GPUs of a machine with these files.
  private func discover(
    _ files: [String: String],
    _ environment: [String: String] = [:]
  ) async throws -> GPUs? {
    var found: GPUs?
    try await TestNode.run { node in
      try node.write(files)
      found = GPUs.discover(root: node.directory) { environment[$0] }
    }
    return found
  }

  private static let nvidia = [
    "proc/driver/nvidia/gpus/0000:17:00.0/information": "Model: NVIDIA A100\n",
    "proc/driver/nvidia/gpus/0000:65:00.0/information": "Model: NVIDIA A100\n",
  ]

  /// A machine with two processors and two GPUs.
  private static let amd = Dictionary(
    uniqueKeysWithValues: [0, 0, 304, 304].enumerated().map { node, units in
      ("sys/class/kfd/kfd/topology/nodes/\(node)/properties", "cpu_cores_count 0\nsimd_count \(units)\n")
    }
  )

  @Test func `GPUs of NVIDIA are found by their driver, or in a container by their devices`() async throws {
    #expect(try await discover(Self.nvidia) == GPUs(.cuda, ids: ["0", "1"]))
    let devices = ["dev/nvidia0": "", "dev/nvidia3": "", "dev/nvidiactl": "", "dev/nvidia-uvm": ""]
    #expect(try await discover(devices) == GPUs(.cuda, ids: ["0", "1"]))
  }

  @Test func `GPUs of AMD are the nodes with SIMD units`() async throws {
    #expect(try await discover(Self.amd) == GPUs(.rocm, ids: ["0", "1"]))
  }

  @Test func `a GPU of AMD next to those of NVIDIA doesn't count`() async throws {
    let both = Self.nvidia.merging(Self.amd) { first, _ in first }
    #expect(try await discover(both)?.platform == .cuda)
  }

  @Test func `a machine without GPUs has none, whatever the environment says`() async throws {
    #expect(try await discover(["dev/null": ""], ["CUDA_VISIBLE_DEVICES": "0"]) == nil)
  }

  @Test(arguments: [
    ("1", ["1"]), ("GPU-4b2c, 0", ["GPU-4b2c", "0"]), ("0,-1,1", ["0"]), ("-1", []), ("", []),
    ("NoDevFiles", []),
  ])
  func `an agent offers only the GPUs that it was given`(value: String, ids: [String]) async throws {
    #expect(try await discover(Self.nvidia, ["CUDA_VISIBLE_DEVICES": value])?.ids == ids)
  }

  @Test func `under a filter, a task's GPUs are numbered from 0`() {
    let cuda = GPUs(.cuda)
    let rocm = GPUs(.rocm)
    #expect(cuda.variables(showing: ["2", "GPU-4b"], isFiltered: true).last == "CUDA_VISIBLE_DEVICES=0,1")
    #expect(cuda.variables(showing: [], isFiltered: true) == ["CUDA_VISIBLE_DEVICES=-1"])
    #expect(
      rocm.variables(showing: ["3"], isFiltered: true) == ["ROCR_VISIBLE_DEVICES=0", "HIP_VISIBLE_DEVICES=0"]
    )
  }

  @Test func `a task sees its GPUs, or none`() {
    let cuda = GPUs(.cuda)
    let rocm = GPUs(.rocm)
    #expect(
      cuda.variables(showing: ["2", "3"]) == ["CUDA_DEVICE_ORDER=PCI_BUS_ID", "CUDA_VISIBLE_DEVICES=2,3"]
    )
    #expect(cuda.variables(showing: []) == ["CUDA_VISIBLE_DEVICES=-1"])
    #expect(rocm.variables(showing: ["2", "3"]) == ["ROCR_VISIBLE_DEVICES=2,3", "HIP_VISIBLE_DEVICES=0,1"])
    #expect(rocm.variables(showing: []) == ["ROCR_VISIBLE_DEVICES=", "HIP_VISIBLE_DEVICES=-1"])
  }
}
