package import ReeveModel
import SwiftProtobuf

extension Reeve_V1_ContainerSpec {
  package init(_ container: ContainerSpec) {
    self.init()
    image = container.image
    driver = container.driver ?? ""
    mounts = container.mounts.map { mount in
      .with {
        $0.source = mount.source
        $0.target = mount.target
        $0.readOnly = mount.isReadOnly
      }
    }
    network = UInt32(container.network.rawValue)
    pull = UInt32(container.pull.rawValue)
  }
}

extension ContainerSpec {
  package init(_ field: String, wire: Reeve_V1_ContainerSpec) throws(WireError) {
    guard let network = UInt8(exactly: wire.network).flatMap(ContainerNetwork.init(rawValue:)) else {
      throw WireError("\(field).network", "unknown value \(wire.network)")
    }
    guard let pull = UInt8(exactly: wire.pull).flatMap(PullPolicy.init(rawValue:)) else {
      throw WireError("\(field).pull", "unknown value \(wire.pull)")
    }
    self.init(
      image: wire.image,
      driver: wire.driver.isEmpty ? nil : wire.driver,
      mounts: wire.mounts.map {
        ContainerMount(source: $0.source, target: $0.target, isReadOnly: $0.readOnly)
      },
      network: network,
      pull: pull
    )
  }
}

extension Reeve_V1_NodeImages {
  init(_ nodeImages: [NodeImage]) {
    self.init()
    images = nodeImages.map { image in
      .with {
        $0.name = image.name
        $0.driver = image.driver
        $0.digest = image.digest
        $0.bytes = image.bytes
        $0.lastUsedMicros = image.lastUsed.microseconds
      }
    }
  }
}

extension [NodeImage] {
  init(_ field: String, wire: Reeve_V1_NodeImages) throws(WireError) {
    self = try parts(field, wire.images) { image throws(WireError) in
      guard Limits.nodeAmounts.contains(image.bytes) else {
        throw WireError("bytes", "\(image.bytes) is out of range")
      }
      return NodeImage(
        name: image.name,
        driver: image.driver,
        digest: image.digest,
        bytes: image.bytes,
        lastUsed: try WallTime("last_used_micros", wire: image.lastUsedMicros)
      )
    }
  }
}
