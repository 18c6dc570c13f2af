import ReeveAPI
import ReeveModel
import SwiftProtobuf

extension ContainerSettings {
  /// Reads the container settings of a task. Errors name fields within the message.
  init(_ spec: Reeve_Api_V1_TaskSpec) throws(Refusal) {
    self.init()
    if spec.hasImage { image = spec.image }
    if spec.hasDriver { driver = spec.driver }
    mounts = spec.mounts.map {
      ContainerMount(source: $0.source, target: $0.target.isEmpty ? nil : $0.target, isReadOnly: $0.readOnly)
    }
    switch spec.network {
    case .unspecified: break
    case .host: network = .host
    case .none: network = ContainerNetwork.none
    case .UNRECOGNIZED: throw .invalidEnum(spec.network, field: "network")
    }
    switch spec.pull {
    case .unspecified: break
    case .missing: pull = .missing
    case .always: pull = .always
    case .never: pull = .never
    case .UNRECOGNIZED: throw .invalidEnum(spec.pull, field: "pull")
    }
  }
}

extension Reeve_Api_V1_TaskDetails {
  mutating func add(_ container: ContainerSpec) {
    image = container.image
    driver = container.driver ?? ""
    mounts = container.mounts.map { mount in
      .with {
        $0.source = mount.source
        $0.target = mount.target
        $0.readOnly = mount.isReadOnly
      }
    }
    network = container.network == .host ? .host : .none
    switch container.pull {
    case .missing: pull = .missing
    case .always: pull = .always
    case .never: pull = .never
    }
  }
}

extension Reeve_Api_V1_Image {
  init(_ image: NodeImage, on node: String) {
    self.init()
    self.node = node
    name = image.name
    driver = image.driver
    digest = image.digest
    sizeBytes = image.bytes
    if image.lastUsed != .none { lastUseTime = Google_Protobuf_Timestamp(image.lastUsed) }
  }
}
