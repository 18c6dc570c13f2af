import FoundationEssentials

/// The settings of an instance that a launch template can hold.
package struct EC2Machine: Sendable {
  package var image: EC2Image
  /// The size of the root volume, which is deleted with the instance.
  package var volumeGiB: Int64
  /// Empty: the default group of the VPC.
  package var securityGroups: [String] = []
  /// A name or an ARN.
  package var instanceProfile: String?
  package var keyName: String?

  package init(image: EC2Image, volumeGiB: Int64) {
    self.image = image
    self.volumeGiB = volumeGiB
  }
}

/// A request for instances. They require IMDSv2.
package struct EC2Launch: Sendable {
  package enum MachineSource: Sendable {
    case settings(EC2Machine)
    /// A launch template, by ID or name. `version` is a number, `$Default` or `$Latest`.
    case template(String, version: String)
  }

  package var source: MachineSource
  package var count: Int
  /// In the order of preference. Empty: the type of the template.
  package var types: [String] = []
  /// Empty: the subnet of the template, or those of the default VPC.
  package var subnets: [String] = []
  package var isSpot = false
  /// The tags of instances, volumes, fleets and temporary templates.
  package var tags: [String: String] = [:]
  /// At most 16 KiB.
  package var userData = ""
  /// At most 64 ASCII characters. EC2 performs only one request with each token.
  package var clientToken = ""

  package init(_ source: MachineSource, count: Int) {
    self.source = source
    self.count = count
  }

  /// Whether EC2 has a choice, which only `CreateFleet` offers.
  package var needsFleet: Bool { types.count > 1 || subnets.count > 1 }

  /// The parameters of `RunInstances`, which starts as many instances as it can.
  var runQuery: EC2Query {
    var query = templateData
    query["MinCount"] = "1"
    query["MaxCount"] = "\(count)"
    query["ClientToken"] = clientToken
    query["InstanceType"] = types.first
    query["SubnetId"] = subnets.first
    if case .template(let name, let version) = source {
      query.set("LaunchTemplate", to: Self.reference(to: name, version: version))
    }
    if isSpot {
      query["InstanceMarketOptions.MarketType"] = "spot"
      // A persistent request would replace each terminated instance.
      query["InstanceMarketOptions.SpotOptions.SpotInstanceType"] = "one-time"
      query["InstanceMarketOptions.SpotOptions.InstanceInterruptionBehavior"] = "terminate"
    }
    query.tag(["instance", "volume"], with: tags)
    return query
  }

  /// The parameters that `RunInstances` and a launch template have in common.
  var templateData: EC2Query {
    var query = EC2Query(["UserData": encodedUserData, "InstanceInitiatedShutdownBehavior": "terminate"])
    query.set("MetadataOptions", to: Self.metadataOptions)
    guard case .settings(let machine) = source else { return query }
    query["ImageId"] = machine.image.id
    query["KeyName"] = machine.keyName
    query.set("SecurityGroupId", to: machine.securityGroups)
    let isARN = machine.instanceProfile?.hasPrefix("arn:") == true
    query[isARN ? "IamInstanceProfile.Arn" : "IamInstanceProfile.Name"] = machine.instanceProfile
    let volume = [
      "DeviceName": machine.image.rootDevice, "Ebs.VolumeSize": "\(machine.volumeGiB)",
      "Ebs.VolumeType": "gp3", "Ebs.DeleteOnTermination": "true",
    ]
    query.set("BlockDeviceMapping.1", to: EC2Query(volume))
    return query
  }

  /// The parameters of `CreateFleet`. A fleet of the type `instant` starts instances once, and replaces none.
  func fleetQuery(template: String, version: String) -> EC2Query {
    var query = EC2Query([
      "Type": "instant", "ClientToken": clientToken,
      "TargetCapacitySpecification.TotalTargetCapacity": "\(count)",
      "TargetCapacitySpecification.DefaultTargetCapacityType": isSpot ? "spot" : "on-demand",
    ])
    query[isSpot ? "SpotOptions.AllocationStrategy" : "OnDemandOptions.AllocationStrategy"] =
      isSpot ? "price-capacity-optimized" : "prioritized"
    var reference = Self.reference(to: template, version: version)
    var override = EC2Query()
    if case .template = source {
      reference["LaunchTemplateSpecificationUserData"] = encodedUserData
      override.set("MetadataOptions", to: Self.metadataOptions)
    }
    query.set("LaunchTemplateConfigs.1.LaunchTemplateSpecification", to: reference)
    var number = 0
    for (rank, type) in (types.isEmpty ? [nil] : types as [String?]).enumerated() {
      for subnet in subnets.isEmpty ? [nil] : subnets as [String?] {
        override["InstanceType"] = type
        override["SubnetId"] = subnet
        override["Priority"] = isSpot ? nil : "\(rank)"
        number += 1
        query.set("LaunchTemplateConfigs.1.Overrides.\(number)", to: override)
      }
    }
    query.tag(["instance", "volume", "fleet"], with: tags)
    return query
  }

  private var encodedUserData: String { Data(userData.utf8).base64EncodedString() }

  private static let metadataOptions = EC2Query(["HttpTokens": "required", "HttpEndpoint": "enabled"])

  private static func reference(to template: String, version: String) -> EC2Query {
    let isID = template.hasPrefix("lt-") && template.dropFirst(3).allSatisfy(\.isHexDigit)
    return EC2Query([isID ? "LaunchTemplateId" : "LaunchTemplateName": template, "Version": version])
  }
}
