import ArgumentParser
import ReeveModel

/// The messages of a job.
struct NotifyOptions: ParsableArguments {
  @Option(help: ArgumentHelp("Send a message when the job has failed, ended or started", valueName: "events"))
  var notify: [String] = []

  @Option(
    help: ArgumentHelp("Use this one of `reeve channels` (default: the first for mail)", valueName: "name")
  )
  var notifyChannel: String?

  @Option(help: ArgumentHelp("Send mail to these addresses (default: yours)", valueName: "addresses"))
  var notifyTo: [String] = []

  /// Replaces the parts of the job's rule that were given.
  func apply(to job: inout JobSpec) throws(Refusal) {
    if !notify.isEmpty {
      job.notes.notify.events = try MessageEvent.parse(notify, among: MessageEvent.ofJobs, field: "--notify")
    }
    if let notifyChannel {
      try TaskName.validate(notifyChannel, of: "channel", field: "--notify-channel")
      job.notes.notify.channel = notifyChannel
    }
    if !notifyTo.isEmpty { job.notes.notify.recipients = notifyTo.splitAtCommas }
  }

  mutating func fill(from other: NotifyOptions) {
    if notify.isEmpty { notify = other.notify }
    if notifyTo.isEmpty { notifyTo = other.notifyTo }
    notifyChannel = notifyChannel ?? other.notifyChannel
  }
}
