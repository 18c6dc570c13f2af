import ReeveModel

// Answers queries about archived jobs. Pages of an open job combine its additions in memory with archived ones.
extension MasterCore {
  mutating func answer(_ lookup: ArchiveTracker.Lookup, at now: Now, into effects: inout [MasterEffect]) {
    var copy = self
    copy.cluster.replaceJobs(by: lookup.state)
    switch lookup.event {
    case .asked(let request, .waitingJobs): effects.append(.answered(request, .waitingJobs([], omitted: 0)))
    case .asked(let request, .tasks(let filter)):
      let isInMemory = filter.selector.job.isEmpty || state.jobs[JobID(filter.selector.job)] != nil
      let sources = isInMemory ? [copy, self] : [copy]
      let answers = sources.map { $0.answer(.tasks(filter), at: now) }
      effects.append(.answered(request, Answer(merging: answers, upTo: lookup.pageEnd, limit: filter.limit)))
    case .asked(let request, let query): effects.append(.answered(request, copy.answer(query, at: now)))
    case .copiesWanted(let request, .parts(let id, let filter)):
      let parts = copy.copies(.parts(id, filter)) + copies(.parts(id, filter))
      let page = parts.filter { $0.firstTask <= lookup.pageEnd ?? $0.firstTask }.sorted {
        $0.number < $1.number
      }
      effects.append(.copied(request, Array(page.prefix(filter.limit ?? .max))))
    case .viewsWanted(let request, let tasks):
      let allViews: [TaskView] = tasks.flatMap { views(of: [$0]) + copy.views(of: [$0]) }
      effects.append(.answered(request, .tasks(allViews, next: 0)))
    case .watchOpened(let request, let ids):
      for job in Set(ids.compactMap { lookup.state.jobs[$0] }).sorted() {
        effects.append(.progress(request, copy.progress(of: job)))
      }
      openWatch(ids.filter { lookup.state.jobs[$0] == nil }, for: request, into: &effects)
    default: copy.dispatch(lookup.event, at: now, into: &effects)
    }
  }
}

extension Answer {
  /// Merges pages of different tasks. The result ends with the page that ends first, or at `last`.
  ///
  /// If all answers are refusals, it is the last one.
  fileprivate init(merging answers: [Answer], upTo last: TaskNumber?, limit: Int) {
    var pages: [[TaskView]] = []
    var end = last?.rawValue ?? .max
    for case .tasks(let views, let next) in answers {
      pages.append(views)
      if next != 0 { end = min(end, next) }
    }
    if pages.isEmpty, let refusal = answers.last {
      self = refusal
      return
    }
    let views = pages.joined().filter { $0.number.rawValue <= end }.sorted { $0.number < $1.number }
    let page = Array(views.prefix(max(1, limit)))
    if page.count < views.count { end = page[page.count - 1].number.rawValue }
    self = .tasks(page, next: end == .max ? 0 : end)
  }
}
