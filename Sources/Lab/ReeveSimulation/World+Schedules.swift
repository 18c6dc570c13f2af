import ReeveCore
import ReeveModel

extension World {
  /// Adds a client with schedules. Their minutes pass by steps of the master's clock, because simulations are short.
  mutating func addSchedules() {
    var chance = Generator(seed: options.seed ^ 0x5c4e_d01e)
    let start = Instant(microseconds: 0)
    let end = faults.healsAt
    var requests: [Client.PlannedRequest] = []
    for minutes in [1, 2, 5] {
      guard let cron = try? CronLine("*/\(minutes) * * * *") else { continue }
      var job = JobSpec(id: JobID(""), name: "\(minutes)", user: ScheduleCheck.user)
      job.templates = [
        TaskTemplate(command: ["work"], resources: Resources(cpuMillis: 100, memory: 1 << 20, disk: 0))
      ]
      job.templates[0].environment = [JobSchedule.variable]
      job.label(asRunOf: job.name)
      let work = Behaviour(milliseconds: Int64(chance.within(1...3_000)), status: 0)
      job.append(name: "t", template: 0, arguments: work.arguments, after: EmptyCollection<UInt32>())
      var schedule = JobSchedule(name: job.name, cron: cron, zone: ZoneRules.utc.name, job: job)
      schedule.overlap = chance.pick(JobSchedule.Overlap.allCases)
      schedule.catchUp = chance.chance(0.3) ? .seconds(30) : nil
      let commands: [ScheduleCommand] = [
        .set(schedule, .utc), .setPaused(schedule.key, true), .setPaused(schedule.key, false),
        .set(schedule, .utc),
        .remove(schedule.key),
      ]
      let times: [Instant] = [start] + (0..<3).map { _ in start + chance.span(.zero, end - start) } + [end]
      for (i, command) in commands.enumerated() {
        let previous: Int? = i == 0 ? nil : requests.count - 1
        requests.append(
          .init(request: .order(.schedule(command), []), time: times[i], prerequisite: previous)
        )
      }
    }
    clients.append(Client(requests))
    for _ in 0..<40 {
      let step = chance.span(.seconds(-120), .seconds(180))
      queue.schedule(.clockStep(step), at: start + chance.span(.zero, end - start))
    }
  }

  /// The planted bug `restartsSchedules`.
  mutating func restartSchedules(at time: Now, into effects: inout [MasterEffect]) {
    for case .order(.schedule(.set(let schedule, _)), _) in clients.flatMap(\.plannedRequests).map(\.request)
    {
      for command in [ScheduleCommand.remove(schedule.key), .set(schedule, .utc)] {
        master.core.handle(.ordered(RequestNumber(0), .schedule(command), []), at: time, into: &effects)
        guard case .obeyed(_, .success) = effects.removeLast() else { break }
      }
    }
  }
}
