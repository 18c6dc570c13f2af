import ReeveAPI
import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_Occupancy {
  init(_ occupancy: Occupancy) {
    self.init()
    let reserved = occupancy.reserved
    resources = (["cpus", "memory", "disk"] + occupancy.total.custom.map(\.name)).map { name in
      .with {
        $0.name = name
        $0.total = occupancy.total.amount(of: name)
        $0.reserved = reserved.amount(of: name)
      }
    }
    fullest = resources.reduce(gpus ?? resources[0]) { $1.part > $0.part ? $1 : $0 }
  }

  var gpus: Reeve_Api_V1_ReservedAmount? { resources.first { $0.name == CustomResourceAmount.gpuName } }
}

extension Reeve_Api_V1_ReservedAmount {
  var part: Double { total > 0 ? reserved / total : 0 }
}

extension ResourceSet {
  /// The amount of any resource, in the unit of the API.
  func amount(of name: String) -> Double {
    switch name {
    case "cpus": Double(standard.cpuMillis) / 1_000
    case "memory": Double(standard.memory)
    case "disk": Double(standard.disk)
    default: Double(self[name]) / 1_000
    }
  }
}
