import GRPCCore
package import ReeveAPI
package import ReeveClient
import SwiftProtobuf

// Reads the state of the cluster. Each list has all of its pages.
extension ClusterClient {
  @concurrent package func overview() async throws -> Reeve_Api_V1_Overview {
    try await call { try await $0.cluster.getOverview(.init(), options: $0.options) }
  }

  @concurrent package func policy() async throws -> Reeve_Api_V1_Policy {
    try await call { try await $0.cluster.getPolicy(.init(), options: $0.options) }
  }

  @concurrent package func usage(_ request: Reeve_Api_V1_GetUsageRequest) async throws
    -> Reeve_Api_V1_UsageReport
  {
    try await call { try await $0.cluster.getUsage(request, options: $0.options) }
  }

  @concurrent package func usage(of job: String) async throws -> Reeve_Api_V1_JobUsage {
    try await call { try await $0.jobs.getJobUsage(.with { $0.jobID = job }, options: $0.options) }
  }

  /// Returns the masters, starting with the leader.
  @concurrent package func masters() async throws -> [Reeve_Api_V1_Master] {
    try await call { try await $0.cluster.listMasters(.init(), options: $0.options).masters }
  }

  @concurrent package func pools() async throws -> [Reeve_Api_V1_Pool] {
    try await call { try await $0.cluster.listPools(.init(), options: $0.options).pools }
  }

  @concurrent package func racks() async throws -> [Reeve_Api_V1_Rack] {
    try await allPages { token, services in
      let page = try await services.nodes.listRacks(.with { $0.pageToken = token }, options: services.options)
      return (page.racks, page.nextPageToken)
    }
  }

  @concurrent package func dataSets() async throws -> [Reeve_Api_V1_DataSet] {
    try await allPages { token, services in
      let page = try await services.nodes.listDataSets(
        .with { $0.pageToken = token },
        options: services.options
      )
      return (page.dataSets, page.nextPageToken)
    }
  }

  @concurrent package func images() async throws -> [Reeve_Api_V1_Image] {
    try await allPages { token, services in
      let page = try await services.nodes.listImages(
        .with {
          $0.pageToken = token
          $0.pageSize = .max
        },
        options: services.options
      )
      return (page.images, page.nextPageToken)
    }
  }

  @concurrent package func frameworks() async throws -> [Reeve_Api_V1_Framework] {
    try await allPages { token, services in
      let page = try await services.cluster.listFrameworks(
        .with { $0.pageToken = token },
        options: services.options
      )
      return (page.frameworks, page.nextPageToken)
    }
  }

  @concurrent package func offers() async throws -> [Reeve_Api_V1_OpenOffer] {
    try await allPages { token, services in
      let page = try await services.cluster.listOffers(
        .with { $0.pageToken = token },
        options: services.options
      )
      return (page.offers, page.nextPageToken)
    }
  }

  @concurrent package func roles() async throws -> [Reeve_Api_V1_Role] {
    try await allPages { token, services in
      let page = try await services.cluster.listRoles(
        .with { $0.pageToken = token },
        options: services.options
      )
      return (page.roles, page.nextPageToken)
    }
  }

  @concurrent package func users() async throws -> [Reeve_Api_V1_User] {
    try await allPages { token, services in
      let page = try await services.cluster.listUsers(
        .with { $0.pageToken = token },
        options: services.options
      )
      return (page.users, page.nextPageToken)
    }
  }

  /// Returns a user with the limits that apply. `nil`: the caller.
  @concurrent package func user(named name: String?) async throws -> Reeve_Api_V1_User {
    try await call { services in
      var request = Reeve_Api_V1_GetUserRequest()
      if let name {
        request.user = name
      } else {
        request.user = try await services.cluster.getCaller(.init(), options: services.options).user
      }
      return try await services.cluster.getUser(request, options: services.options)
    }
  }

  @concurrent package func tokens() async throws -> [Reeve_Api_V1_Token] {
    try await allPages { token, services in
      let page = try await services.cluster.listTokens(
        .with { $0.pageToken = token },
        options: services.options
      )
      return (page.tokens, page.nextPageToken)
    }
  }
}
