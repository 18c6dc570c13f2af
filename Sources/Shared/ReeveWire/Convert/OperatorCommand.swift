package import ReeveModel

extension Reeve_V1_OrderRequest {
  package init(_ command: OperatorCommand, of what: [TaskSelector]) {
    self.init()
    self.what = what.map { Reeve_V1_TaskSelector($0) }
    switch command {
    case .cancel: cancel = Reeve_V1_CancelOrder()
    case .hold: hold = Reeve_V1_HoldOrder()
    case .release: release = Reeve_V1_ReleaseOrder()
    case .priority(let priority): self.priority.priority = priority
    case .retry(let alsoCancelled): retry.cancelled = alsoCancelled
    case .policy(let setting): policy = Reeve_V1_PolicyOrder(setting)
    case .placement(let rule): placement.rule = rule.word
    case .close: close = Reeve_V1_CloseOrder()
    case .deleteFiles: deleteFiles = Reeve_V1_DeleteFilesOrder()
    case .role(let change): role = Reeve_V1_RoleOrder(change)
    case .forgetRole(let name): forgetRole.name = name
    case .removeFramework(let id): removeFramework.id = id.text
    case .drain(let nodes, let span):
      drain.nodes = nodes
      drain.ends = span != nil
      drain.withinMicros = span?.microseconds ?? 0
    case .resume(let nodes): resume.nodes = nodes
    case .moveNodes(let nodes, let rack): (moveNodes.nodes, moveNodes.rack) = (nodes, rack ?? "")
    case .moveRack(let rack, let address): (moveRack.rack, moveRack.address) = (rack, address)
    case .removeNode(let node): removeNode.node = node
    case .pools(let command): pools = Reeve_V1_PoolOrder(command)
    }
  }
}

extension OperatorCommand {
  /// - Throws: a refusal, because users may have entered invalid values.
  package init(wire: Reeve_V1_OrderRequest) throws(Refusal) {
    switch wire.order {
    case .cancel: self = .cancel
    case .hold: self = .hold
    case .release: self = .release
    case .priority(let order):
      guard Limits.priority.contains(order.priority) else {
        throw Refusal(
          .invalid,
          field: "priority",
          "priority \(order.priority) is out of range",
          hint: "use \(Limits.priority.lowerBound) to \(Limits.priority.upperBound)"
        )
      }
      self = .priority(order.priority)
    case .retry(let order): self = .retry(alsoCancelled: order.cancelled)
    case .close: self = .close
    case .deleteFiles: self = .deleteFiles
    case .policy(let policy):
      do throws(WireError) {
        self = .policy(try PolicySetting(wire: policy))
      } catch { throw Refusal(.invalid, field: error.field, error.problem) }
    case .placement(let order):
      do throws(WireError) {
        self = .placement(try PlacementRule.named("placement", order.rule))
      } catch { throw Refusal(.invalid, field: error.field, error.problem) }
    case .role(let role):
      do { self = .role(try RoleChange(wire: role)) } catch { throw Refusal(ofRequest: error) }
    case .forgetRole(let order): self = .forgetRole(order.name)
    case .removeFramework(let order): self = .removeFramework(JobID(order.id))
    case .drain(let order):
      do throws(WireError) {
        let span = order.ends ? try TimeSpan("within_micros", wire: order.withinMicros) : nil
        self = .drain(order.nodes, within: span)
      } catch { throw Refusal(ofRequest: error) }
    case .resume(let order): self = .resume(order.nodes)
    case .moveNodes(let order): self = .moveNodes(order.nodes, to: order.rack.isEmpty ? nil : order.rack)
    case .moveRack(let order): self = .moveRack(order.rack, to: order.address)
    case .removeNode(let order): self = .removeNode(order.node)
    case .pools(let order):
      do { self = .pools(try PoolCommand(wire: order)) } catch { throw Refusal(ofRequest: error) }
    case nil:
      throw Refusal(.invalid, field: "order", "the command is missing, or unknown to this version")
    }
  }
}
