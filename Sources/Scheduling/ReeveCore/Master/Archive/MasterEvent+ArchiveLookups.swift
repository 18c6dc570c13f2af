import ReeveModel

extension MasterEvent {
  var unrestricted: MasterEvent {
    switch self {
    case .restricted(let event), .once(_, let event): event
    default: self
    }
  }

  var isQuery: Bool {
    switch self {
    case .asked, .copiesWanted, .viewsWanted, .watchOpened, .followOpened: true
    default: false
    }
  }

  var isAccept: Bool {
    if case .frameworkSaid(_, _, .accept) = unrestricted { true } else { false }
  }

  var frameworkSession: SessionNumber? {
    switch unrestricted {
    case .frameworkSubscribed(let session, _, _), .frameworkSaid(let session, _, _),
      .frameworkDisconnected(let session):
      session
    default: nil
    }
  }

  func effects(refusedWith refusal: Refusal) -> [MasterEffect] {
    switch unrestricted {
    case .submitted(let request, _, _): [.submitted(request, .failure(refusal))]
    case .ordered(let request, _, _, _): [.obeyed(request, .failure(refusal))]
    case .frameworkSubscribed(let session, _, _): [.refuseFramework(session, refusal)]
    case .frameworkSaid(_, let request, _): [.replied(request, .failure(refusal))]
    case .asked(let request, _), .viewsWanted(let request, _): [.answered(request, .refused(refusal))]
    case .copiesWanted(let request, _): [.copied(request, [])]
    case .watchOpened(let request, _): [.watchEnded(request, refusal)]
    case .followOpened(let request, _): [.followRefused(request, refusal)]
    default: []
    }
  }
}
