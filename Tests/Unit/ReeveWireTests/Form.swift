import ReeveModel
import ReeveWire
import SwiftProtobuf
import Testing

/// A message type with its model type. All of them go through the same tests.
struct Form: Sendable, CustomTestStringConvertible {
  let name: String
  /// Encodes a random value.
  let bytes: @Sendable (inout RandomValues) throws -> [UInt8]
  /// Encodes and decodes a random value, and expects no change.
  /// Returns the fields of a full value that have default values.
  let roundTrip: @Sendable (inout RandomValues) throws -> [String]
  /// Decodes arbitrary bytes. A decoded value must survive a second round trip.
  let read: @Sendable ([UInt8]) throws -> Void

  var testDescription: String { name }

  init<Model: Equatable & Sendable, Wire: Message>(
    _ name: String,
    _ make: @escaping @Sendable (inout RandomValues) -> Model,
    _ encode: @escaping @Sendable (Model) -> Wire,
    _ decode: @escaping @Sendable (Wire) throws -> Model
  ) {
    self.name = name
    let trip: @Sendable (Model) throws -> Model = { model in
      let bytes: [UInt8] = try encode(model).serializedBytes()
      return try decode(Wire(serializedBytes: bytes))
    }
    bytes = { random in try encode(make(&random)).serializedBytes() }
    roundTrip = { random in
      let model = make(&random)
      let back = try trip(model)
      #expect(back == model)
      return random.isFull ? unsetFields(of: model).filter(Self.isSent) : []
    }
    read = { bytes in
      let model = try decode(Wire(serializedBytes: bytes))
      let again = try? trip(model)
      #expect(again == model)
    }
  }

  /// Whether messages have the field at `path`.
  ///
  /// Views of tasks leave out the past, because they list all attempts by name. Racks aren't told whether
  /// their nodes are virtual.
  private static func isSent(_ path: String) -> Bool {
    !path.hasSuffix(".details.end.past") && ![".nodes[].isVirtual", ".arrivals[].isVirtual"].contains(path)
  }

  static let all: [Form] = jobs + columns + sessions + views + journal
}

extension Form {
  static let jobs: [Form] = [
    Form("Resources", { $0.resources() }, Reeve_V1_Resources.init(_:), Resources.init(wire:)),
    Form("Generation", { $0.generation() }, Reeve_V1_Generation.init(_:), Generation.init(wire:)),
    Form("TaskTemplate", { $0.template() }, Reeve_V1_TaskTemplate.init(_:), TaskTemplate.init(wire:)),
    Form("JobSpec", { $0.jobSpec() }, Reeve_V1_JobSpec.init(_:), JobSpec.init(wire:)),
    Form(
      "PackedStrings",
      { PackedStrings($0.list { $0.word() }) },
      Reeve_V1_PackedStrings.init(_:),
      PackedStrings.init(wire:)
    ),
  ]

  static let columns: [Form] = [
    Form("LaunchBatch", { $0.launches() }, Reeve_V1_LaunchColumns.init(_:), LaunchBatch.init(wire:)),
    Form(
      "TaskAttempts",
      { $0.list(0...50) { $0.taskAttempt() } },
      Reeve_V1_AttemptColumns.init(_:),
      [TaskAttempt].init(wire:)
    ),
    Form(
      "TaskStarts",
      { $0.list(0...50) { $0.start() } },
      Reeve_V1_StartColumns.init(_:),
      [TaskStart].init(wire:)
    ),
    Form("TaskEnds", { $0.list(0...50) { $0.end() } }, Reeve_V1_EndColumns.init(_:), [TaskEnd].init(wire:)),
    Form(
      "KillOrders",
      { $0.list(0...50) { $0.kill() } },
      Reeve_V1_KillColumns.init(_:),
      [KillCommand].init(wire:)
    ),
  ]

  static let sessions: [Form] = [
    Form(
      "RackHello",
      {
        let claim = $0.isFull ? .adopted : $0.one(of: RackHello.Claim.allCases)
        var hello = RackHello(
          rack: claim == .standby ? "" : "rack-\($0.bits(8))",
          claim: claim,
          address: $0.word(),
          incarnation: $0.bits(64)
        )
        hello.version = "0.2.1"
        return hello
      },
      Reeve_V1_RackHello.init(_:),
      RackHello.init(wire:)
    ),
    Form(
      "RackAssignment",
      { $0.rackAssignment() },
      Reeve_V1_RackAssignment.init(_:),
      RackAssignment.init(wire:)
    ),
    Form("RackReport", { $0.rackReport() }, Reeve_V1_RackReport.init(_:), RackReport.init(wire:)),
    Form("RackOffer", { $0.rackOffer() }, Reeve_V1_RackOffer.init(_:), RackOffer.init(wire:)),
    Form("NodeStatus", { $0.nodeStatus() }, Reeve_V1_NodeState.init(_:), NodeStatus.init(wire:)),
    Form("RackOrders", { $0.rackOrders() }, Reeve_V1_RackOrders.init(_:), RackCommands.init(wire:)),
    Form(
      "NodeStatement",
      { $0.nodeStatement() },
      Reeve_V1_NodeStatement.init(_:),
      NodeRegistration.init(wire:)
    ),
    Form("NodeReport", { $0.nodeReport() }, Reeve_V1_NodeReport.init(_:), NodeReport.init(wire:)),
    Form("NodeOrders", { $0.nodeOrders() }, Reeve_V1_NodeOrders.init(_:), NodeCommands.init(wire:)),
  ]

  static let views: [Form] =
    [
      Form("Refusal", { $0.refusal() }, Reeve_V1_Problem.init(_:), Refusal.init(wire:)),
      Form("Upload", { $0.upload() }, Reeve_V1_Upload.init(_:), UploadedArchive.init(wire:)),
      Form("TaskFile", { $0.taskFile() }, Reeve_V1_TaskFile.init(_:), TaskFile.init(wire:)),
    ]

  static let journal: [Form] =
    RandomValues.factKinds.map { kind in
      Form("Fact \(kind)", { $0.fact(kind) }, Reeve_V1_Fact.init(_:), JournalEntry.init(wire:))
    }
    + RandomValues.snapshotPartKinds.map { kind in
      Form(
        "SnapshotPart \(kind)",
        { $0.snapshotPart(kind) },
        Reeve_V1_SnapshotPart.init(_:),
        SnapshotPart.init(wire:)
      )
    }
}

/// Returns the paths of fields that are zero, empty or absent. A list needs one complete element.
func unsetFields(of value: Any, at path: String = "") -> [String] {
  let mirror = Mirror(reflecting: value)
  switch mirror.displayStyle {
  case .optional:
    return mirror.children.first.map { unsetFields(of: $0.value, at: path) } ?? [path]
  case .collection:
    let unset = mirror.children.map { unsetFields(of: $0.value, at: path + "[]") }
    return unset.contains { $0.isEmpty } ? [] : unset.first ?? [path]
  case .struct, .tuple, .enum:
    if mirror.children.isEmpty { return (value as? FailureReason) == FailureReason.none ? [path] : [] }
    return mirror.children.flatMap { unsetFields(of: $0.value, at: "\(path).\($0.label ?? "")") }
  default: return isUnset(value) ? [path] : []
  }
}

private func isUnset(_ leaf: Any) -> Bool {
  switch leaf {
  case let number as any BinaryInteger: Int(truncatingIfNeeded: number) == 0
  case let text as String: text.isEmpty
  case let flag as Bool: !flag
  default: false
  }
}
