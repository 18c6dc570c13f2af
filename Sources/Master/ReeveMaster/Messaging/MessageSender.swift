import Foundation
import Logging
import ReeveAPI
import ReeveCloud
import ReeveCore
import ReeveModel
import ReeveOutput
import ReeveProcess
import ReeveRuntime

/// Tries the deliveries that the core has chosen, outside of its loop.
struct MessageSender: Sendable {
  let runtime: MasterRuntime
  let gate: LeaderGate
  /// The URL of the leader's web page.
  let page: String

  private static let timeoutSeconds = 10
  /// `EX_DATAERR` and `EX_NOUSER` of `sysexits.h`.
  private static let permanentExitCodes: [Int32] = [65, 67]

  /// Posts exactly one result for each delivery.
  func run() async {
    while let deliveries = await runtime.deliveries.next() {
      for (message, channel) in deliveries {
        Task.detached {
          let failure = await deliver(message, on: channel)
          if let failure {
            runtime.log.warning(
              "message not delivered",
              metadata: [
                "id": "\(message.id)", "channel": "\(message.channel)", "reason": "\(failure.problem)",
              ]
            )
          }
          runtime.post(.deliveryEnded(message, failure))
        }
      }
    }
  }

  /// Finds the system's program. No request can choose another one.
  static func findSendmail() throws(Refusal) -> String {
    guard let path = Executable.find("sendmail", alsoIn: ["/usr/sbin", "/usr/lib"]) else {
      let hint = "install a package that has it, such as msmtp-mta, on the machine of each master"
      throw Refusal(.invalid, field: "mail_domains", "the master can't find the program sendmail", hint: hint)
    }
    try FileTrust.check(program: path, field: "mail_domains")
    return path
  }

  private func deliver(_ message: OutboundMessage, on channel: MessageChannel?) async -> DeliveryFailure? {
    // The text depends on the destination, so a message can't follow its channel to another kind or domain.
    guard let channel, channel.isMail != message.recipients.isEmpty,
      (try? channel.addresses(of: message.recipients, field: "")) != nil
    else { return DeliveryFailure("the channel was removed or replaced", isPermanent: true) }
    let isForOwner = !message.user.isEmpty && message.recipients == [channel.address(of: message.user)]
    let reader = Caller(user: message.user, access: isForOwner ? .user : .viewer)
    // The job may have been forgotten meanwhile.
    let failures =
      message.event == .failed && message.job > 0
      ? try? await JobAnalysis("\(message.job)", for: gate.call(as: reader)).failures() : nil
    let text = MessageText(
      message,
      failures: failures?.text ?? "",
      page: channel.pageURL.isEmpty ? page : channel.pageURL
    )
    guard channel.isMail else { return await post(text.json, to: channel) }
    return await mail(text.mail(from: channel.address(of: channel.sender.isEmpty ? "reeve" : channel.sender)))
  }

  private func mail(_ text: String) async -> DeliveryFailure? {
    let path: String
    do throws(Refusal) { path = try Self.findSendmail() } catch { return DeliveryFailure(error.message) }
    // With -t, the recipients come from the headers. With -i, a line with a dot doesn't end the mail.
    var program = HelperProgram(
      [path, "-t", "-i"],
      variables: ProcessInfo.processInfo.environment.filter { ["PATH", "HOME"].contains($0.key) },
      input: Array(text.utf8),
      timeLimit: .total(.seconds(Self.timeoutSeconds)),
      outputLimit: .tail(bytes: 4 << 10)
    )
    // Exim and others deliver in the background.
    program.keepsBackgroundProcesses = true
    let result = await program.result()
    let reason =
      ProgramResult.lastLine(of: result.errors.map { $0 == 0x0a ? 0x20 : $0 }).map { ": \($0)" } ?? ""
    switch result.ending {
    case .exited(0): return nil
    case .exited(let code):
      return DeliveryFailure(
        "sendmail exited with code \(code)\(reason)",
        isPermanent: Self.permanentExitCodes.contains(code)
      )
    case .timedOut: return DeliveryFailure("sendmail didn't end within \(Self.timeoutSeconds)s")
    case .notStarted(let code):
      return DeliveryFailure("can't start sendmail: \(String(cString: strerror(code)))")
    case .signalled, .printedTooMuch, .stopped: return DeliveryFailure("sendmail was killed")
    }
  }

  /// Users see the failure, so it quotes neither the URL nor the answer.
  private func post(_ json: String, to channel: MessageChannel) async -> DeliveryFailure? {
    guard let url = runtime.token.decrypt(channel.url), let address = try? WebAddress(url) else {
      return DeliveryFailure("the cluster's token was replaced, so an operator must set the channel again")
    }
    let request = CloudRequest(
      "POST",
      url,
      headers: ["content-type": "application/json"],
      body: Array(json.utf8)
    )
    do {
      let http = CloudHTTP(environment: ProcessInfo.processInfo.environment)
      let status = try await http.send(request, timeout: .seconds(Self.timeoutSeconds)).status
      guard status / 100 != 2 else { return nil }
      let problem =
        "the webhook answered with status \(status)"
        + (status / 100 == 3 ? ", and redirects aren't followed" : "")
      return DeliveryFailure(problem, isPermanent: status < 500 && status != 408 && status != 429)
    } catch {
      let problem = (error as? CloudError)?.message ?? "the request was cancelled"
      return DeliveryFailure(problem.replacing(address.authority, with: "the webhook"))
    }
  }
}
