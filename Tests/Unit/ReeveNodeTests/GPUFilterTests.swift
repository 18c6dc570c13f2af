import ReeveNode
import Testing

@Suite("Devices that a task can't open") struct GPUFilterTests {
  /// The result for a task with all GPUs that its node offers. `nil`: there is no filter.
  private func denied(_ gpus: GPUs, _ files: [String: String]) async throws -> [DeviceNumber]? {
    var filter: GPUFilter?
    try await TestNode.run { node in
      try node.write(files)
      filter = GPUFilter(gpus, root: node.directory)
    }
    return filter?.deniedDevices(allowing: gpus.ids)
  }

  private func nvidia(_ minors: UInt32...) -> [DeviceNumber] {
    minors.map { DeviceNumber(major: 195, minor: $0) }
  }
  private func drm(_ minors: UInt32...) -> [DeviceNumber] {
    minors.map { DeviceNumber(major: 226, minor: $0) }
  }

  private let machine = [
    "proc/driver/nvidia/gpus/0000:17:00.0/information": "GPU UUID: \t GPU-4b2c\nDevice Minor: \t 1\n",
    "proc/driver/nvidia/gpus/0000:a5:00.0/information": "GPU UUID: \t GPU-4f00\nDevice Minor: \t 0\n",
    "sys/bus/pci/devices/0000:a5:00.0/drm/card2/dev": "",
    "sys/bus/pci/devices/0000:a5:00.0/drm/renderD129/dev": "",
  ]

  @Test(arguments: ["0", "GPU-4b2c", "GPU-4b"])
  func `an ID of NVIDIA is a position on the bus or a UUID, not a minor number`(id: String) async throws {
    let expected = nvidia(0) + drm(2, 129)
    #expect(try await denied(GPUs(.cuda, ids: [id]), machine) == expected)
  }

  @Test func `a task without GPUs loses all, but no shared device`() async throws {
    let files = ["dev/nvidia2": "", "dev/nvidia10": "", "dev/nvidiactl": "", "dev/nvidia-uvm": ""]
    #expect(try await denied(GPUs(.cuda), files) == nvidia(2, 10))
  }

  @Test func `GPUs that the agent can't open have no number`() async throws {
    var files = machine
    files["dev/nvidia0"] = ""
    #expect(try await denied(GPUs(.cuda, ids: ["0"]), files) == nvidia(1))
  }

  @Test(arguments: ["2", "GPU-4", "MIG-4b2c"])
  func `an ID without known files turns the filter off`(id: String) async throws {
    #expect(try await denied(GPUs(.cuda, ids: ["0", id]), machine) == nil)
  }

  @Test(arguments: ["0", "GPU-00000000000000ff"])
  func `an ID of AMD is a position in the topology or a UUID`(id: String) async throws {
    let files = [
      "sys/class/kfd/kfd/topology/nodes/0/properties": "simd_count 0\ndrm_render_minor 0\n",
      "sys/class/kfd/kfd/topology/nodes/9/properties": "simd_count 4\ndrm_render_minor 136\nunique_id 255\n",
      "sys/class/kfd/kfd/topology/nodes/10/properties": "simd_count 4\ndrm_render_minor 128\n",
      "sys/class/drm/renderD128/device/drm/card1/dev": "",
    ]
    #expect(try await denied(GPUs(.rocm, ids: [id]), files) == drm(128, 1))
  }
}
