import FoundationEssentials

// Starts instances with `RunInstances` or `CreateFleet`.
extension EC2Client {
  /// Starts at least one instance, and returns the IDs. EC2 may start fewer than requested.
  ///
  /// A fleet needs a launch template. If the request has none, a temporary one is created and deleted.
  /// - Throws: A `CloudError` with the code of EC2. `IdempotentParameterMismatch` means that a different
  ///   request has used the client token.
  package func launch(_ launch: EC2Launch) async throws -> [String] {
    guard launch.needsFleet else {
      let answer = try await call("RunInstances", launch.runQuery)
      return try answer.items("instancesSet").map { try $0.required("instanceId") }
    }
    if case .template(let name, let version) = launch.source {
      return try await createFleet(launch.fleetQuery(template: name, version: version))
    }
    let name = "reeve-\(UUID().uuidString.lowercased())"
    var query = EC2Query(["LaunchTemplateName": name, "ClientToken": name])
    query.set("LaunchTemplateData", to: launch.templateData)
    query.tag(["launch-template"], with: launch.tags)
    let answer = try await call("CreateLaunchTemplate", query)
    let template = try answer.required("launchTemplate", "launchTemplateId")
    do {
      let ids = try await createFleet(launch.fleetQuery(template: template, version: "1"), retries: 4)
      try? await deleteTemplate(template)
      return ids
    } catch {
      try? await deleteTemplate(template)
      throw error
    }
  }

  /// Deletes the launch templates that have all these tags. `launch` leaves one behind if its process dies.
  package func deleteTemplates(tagged tags: [String: String]) async throws {
    var query = EC2Query()
    query.filter(tags: tags)
    for template in try await items("launchTemplates", of: "DescribeLaunchTemplates", query) {
      try await deleteTemplate(try template.required("launchTemplateId"))
    }
  }

  private func deleteTemplate(_ id: String) async throws {
    do {
      try await call("DeleteLaunchTemplate", EC2Query(["LaunchTemplateId": id]))
    } catch let error as CloudError where error.code == Self.unknownTemplate { return }
  }

  private static let unknownTemplate = "InvalidLaunchTemplateId.NotFound"

  /// `retries` is the number of seconds for which EC2 may not know the template yet.
  private func createFleet(_ query: EC2Query, retries: Int = 0) async throws -> [String] {
    let answer: XMLTree
    do {
      answer = try await call("CreateFleet", query)
    } catch let error as CloudError where error.code == Self.unknownTemplate && retries > 0 {
      try await Task.sleep(for: .seconds(1))
      return try await createFleet(query, retries: retries - 1)
    }
    let ids = answer.items("fleetInstanceSet").flatMap { $0.items("instanceIds") }.map(\.text)
    guard ids.isEmpty else { return ids }
    // A fleet reports an error for each type and subnet. Any cause is more useful than a full or unsuitable zone.
    let errors = answer.items("errorSet").map {
      CloudError(.invalid, $0.text("errorMessage") ?? "", code: $0.text("errorCode"))
    }
    let causes = errors.filter { !$0.isUnsuitableZone }
    throw causes.first { !$0.isLackOfCapacity } ?? causes.first ?? errors.first
      ?? CloudError(.corrupt, "CreateFleet has returned neither instances nor errors")
  }
}

extension CloudError {
  /// Whether EC2 has no such instances now.
  package var isLackOfCapacity: Bool {
    guard let code else { return false }
    return code.hasPrefix("Insufficient") && code.hasSuffix("Capacity")
      || ["UnfulfillableCapacity", "SpotMaxPriceTooLow", "ReservationCapacityExceeded"].contains(code)
  }

  /// Whether a zone lacks an instance type. Other zones of the region may have it.
  fileprivate var isUnsuitableZone: Bool { code == "Unsupported" || code == "InvalidFleetConfiguration" }
}
