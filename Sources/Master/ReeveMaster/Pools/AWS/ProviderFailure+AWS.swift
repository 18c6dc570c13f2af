import ReeveCloud
import ReeveModel

extension ProviderFailure {
  /// Translates an error of EC2. The codes are from "Error codes for the Amazon EC2 API".
  /// `machines` describes the order, as in "c6i.4xlarge (spot) in eu-west-1".
  init(_ error: CloudError, machines: String) {
    let code = error.code ?? ""
    let text = ScriptAnswer.line(error.description)
    switch code {
    case _ where error.isLackOfCapacity: self.init(.capacity, "aws has no capacity for \(machines)")
    case "InsufficientFreeAddressesInSubnet": self.init(.capacity, "the subnet has no free IP addresses")
    case "RequestLimitExceeded": self.init(.busy, "aws limits the rate of this account's requests")
    case "VcpuLimitExceeded", "InstanceLimitExceeded", "MaxSpotInstanceCountExceeded":
      self.init(
        .quota,
        "aws allows this account no more vCPUs for \(machines); raise the limit in Service Quotas"
      )
    case _ where code.hasSuffix("Exceeded"): self.init(.quota, "aws says: \(text)")
    case "UnauthorizedOperation", "AccessDenied", "SsmAccessDenied":
      // The message of EC2 names the account, and all users can read this one.
      let deniedAction = error.message.firstMatch(of: /to perform: ([a-z0-9]+:[A-Za-z]+)/)?.output.1
      let action = deniedAction ?? (code == "SsmAccessDenied" ? "ssm:GetParameters" : "this request")
      self.init(.denied, "aws doesn't allow \(action); compare the master's IAM policy with the manual")
    case "AuthFailure.ServiceLinkedRoleCreationNotPermitted":
      let command = "aws iam create-service-linked-role --aws-service-name spot.amazonaws.com"
      self.init(.denied, "the account has no role for spot instances; run `\(command)`")
    case "Blocked", "OptInRequired", "PendingVerification", "OperationNotPermitted":
      self.init(.denied, "aws says: \(text)")
    default:
      switch error.cause {
      case .credentials, .denied: self.init(.denied, text)
      case .busy: self.init(.busy, "aws says: \(text)")
      case .invalid, .notFound, .alreadyExists: self.init(.invalid, code.isEmpty ? text : "aws says: \(text)")
      // The request may have been performed, so the scaler must expect machines.
      case .unreachable, .timeout, .corrupt, .localFile: self.init(.failed, text)
      }
    }
  }
}
