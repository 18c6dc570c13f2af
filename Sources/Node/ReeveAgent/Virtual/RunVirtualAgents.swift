import GRPCCore
import Logging
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Simulates many nodes until SIGTERM.
///
/// Each node has a real agent core and its own stream to a rack scheduler. Its tasks don't run anything. The
/// nodes end with this process, so nothing is written to disk.
@concurrent package func runVirtualAgents(_ options: VirtualAgentsOptions) async throws {
  guard let certificate = options.memberships.first?.certificate else { return }
  raiseFileLimit()
  let log = Logger(label: "reeve.agents")
  let clock = BootClock()
  let loop = CoreLoop<AgentFleet>(clock: clock)
  let tasks = VirtualExecutor(
    VirtualTasks(options.runTimes, failureRate: options.failureRate, seed: options.seed),
    clock: clock,
    post: { loop.post($0) }
  )
  let acceptor = ConnectionAcceptor()
  let runtimes = options.memberships.indices.map { i in
    AgentRuntime(
      options.memberships[i],
      tasks: VirtualExecutor.NodeExecutor(index: i, sharedExecutor: tasks),
      fence: FencingRecord(),
      acceptor: acceptor,
      log: log,
      post: { loop.post(AgentFleet.Event(i, $0)) }
    )
  }
  let lines = VirtualNodeSessions(of: runtimes, log: log)
  let listener = makeListener(
    at: options.reach.address,
    as: certificate,
    services: [NoFilesService()],
    check: PeerCheck(agentVariables: log),
    acceptor: acceptor
  )
  try await serve(listener, reachedAt: options.reach) { ownAddress in
    loop.start("agent cores", core: options.makeFleet(at: ownAddress, clock.now())) { effects in
      for effect in effects {
        switch effect {
        case .agent(let index, let effect): runtimes[index].perform(effect)
        case .goDown(let index, let running):
          tasks.lose(running)
          lines.cut(index)
          log.info(
            "virtual node down",
            metadata: ["name": "\(options.memberships[index].node)", "running": "\(running.count)"]
          )
        case .comeUp(let index):
          lines.open(index)
          log.info("virtual node up", metadata: ["name": "\(options.memberships[index].node)"])
        }
      }
    }
    await lines.runUntilCancelled()
  }
  loop.stop()
}

extension VirtualAgentsOptions {
  /// Creates the cores of all nodes.
  fileprivate func makeFleet(at ownAddress: Address, _ now: Now) -> AgentFleet {
    let agents = memberships.map { membership in
      AgentCore(
        name: membership.node,
        address: NodeAddress(membership.node, at: ownAddress).description,
        incarnation: .random(in: 1 ... .max),
        total: membership.resources,
        attributes: membership.attributes,
        units: membership.units,
        settings: AgentSettings(needsInputs: false),
        at: now
      )
    }
    return AgentFleet(
      agents,
      outages: outages.map { Outages($0, nodes: agents.count, seed: seed, at: now.boot) }
    )
  }
}

/// Serves the files of simulated tasks, which have no output.
private struct NoFilesService: Reeve_V1_NodeFiles.SimpleServiceProtocol {
  @concurrent func readLog(
    request: Reeve_V1_ReadLogRequest,
    response: RPCWriter<Reeve_V1_LogChunk>,
    context: ServerContext
  ) async throws {
    if request.hasFiles { try await response.write(Reeve_V1_LogChunk(Reeve_V1_FilesReply())) }
  }

  @concurrent func readData(
    request: Reeve_V1_ReadDataRequest,
    response: RPCWriter<Reeve_V1_DataChunk>,
    context: ServerContext
  ) async throws {
    throw RPCError(code: .notFound, message: "virtual nodes have no data")
  }

  @concurrent func readUse(
    request: Reeve_V1_ReadUseRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_ReadUseReply { Reeve_V1_ReadUseReply() }

  @concurrent func writeInput(
    request: Reeve_V1_WriteInputRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_WriteInputReply {
    let attempt = AttemptID(request.attempt)
    var reply = Reeve_V1_WriteInputReply(
      InputBuffer.Receipt(attempt: attempt, taken: request.offset, isClosed: true)
    )
    // Simulated tasks don't miss uploaded files.
    reply.stored = request.hasUpload
    return reply
  }

  @concurrent func listData(
    request: Reeve_V1_ListDataRequest,
    response: RPCWriter<Reeve_V1_ListDataReply>,
    context: ServerContext
  ) async throws {}

  @concurrent func linkData(
    request: Reeve_V1_LinkDataRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_LinkDataReply { Reeve_V1_LinkDataReply() }

  @concurrent func deleteFiles(
    request: Reeve_V1_DeleteFilesRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_DeleteFilesReply { Reeve_V1_DeleteFilesReply() }

  @concurrent func saveFiles(
    request: Reeve_V1_SaveFilesRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_SaveFilesReply { Reeve_V1_SaveFilesReply() }

  @concurrent func keepFiles(
    request: Reeve_V1_KeepFilesRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_KeepFilesReply {
    throw RPCError(code: .failedPrecondition, message: "virtual nodes keep no files")
  }

  @concurrent func readAttempts(
    request: Reeve_V1_ReadAttemptsRequest,
    response: RPCWriter<Reeve_V1_AttemptParts>,
    context: ServerContext
  ) async throws {}

  @concurrent func listAttempts(
    request: Reeve_V1_ListAttemptsRequest,
    response: RPCWriter<Reeve_V1_ListAttemptsReply>,
    context: ServerContext
  ) async throws {}

  @concurrent func resize(
    request: Reeve_V1_ResizeRequest,
    context: ServerContext
  ) async throws -> Reeve_V1_ResizeReply {
    Reeve_V1_ResizeReply(.failure(Refusal(.conflict, "tasks on virtual nodes can't be resized")))
  }
}
