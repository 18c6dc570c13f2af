import GRPCCore
import GRPCProtobuf
import ReeveModel
import ReeveWire
import SwiftProtobuf

/// gRPC's server reflection, with which tools such as grpcurl need no `.proto` files.
///
/// It describes the public API and the health service, but not the internal protocol.
struct ReflectionService: RegistrableRPCService {
  private typealias Request = Grpc_Reflection_V1_ServerReflectionRequest
  private typealias Response = Grpc_Reflection_V1_ServerReflectionResponse

  /// Some clients know only the older version, among them the one for Python.
  private static let methods = ["v1", "v1alpha"].map {
    MethodDescriptor(
      fullyQualifiedService: "grpc.reflection.\($0).ServerReflection",
      method: "ServerReflectionInfo"
    )
  }

  let gate: LeaderGate

  func registerMethods<Transport: ServerTransport>(with router: inout RPCRouter<Transport>) {
    for method in Self.methods {
      router.registerHandler(
        forMethod: method,
        deserializer: ProtobufDeserializer<Request>(),
        serializer: ProtobufSerializer<Response>()
      ) { requests, context in
        _ = try gate.enter(context, for: .view)
        let index = try DescriptorIndex.shared.get()
        return StreamingServerResponse { writer in
          for try await request in requests.messages {
            var response = Response()
            response.validHost = request.host
            response.originalRequest = request
            response.answer = Self.answer(request, from: index)
            try await writer.write(response)
          }
          return [:]
        }
      }
    }
  }

  private static func answer(_ request: Request, from index: DescriptorIndex) -> Response.OneOf_Answer {
    func files(_ name: String?, for subject: String) -> Response.OneOf_Answer {
      guard let name, let files = index.fileWithImports(name) else {
        return failure(.notFound, "\(subject) not found")
      }
      return .files(.with { $0.descriptors = files })
    }
    switch request.question {
    case .listServices:
      return .services(.with { $0.services = index.services.map { name in .with { $0.name = name } } })
    case .fileByFilename(let name): return files(name, for: "file \(name.quoted)")
    case .fileContainingSymbol(let name): return files(index.symbols[name], for: "symbol \(name.quoted)")
    case .fileContainingExtension(let extensionRequest):
      let type = extensionRequest.containingType
      let number = extensionRequest.extensionNumber
      return files(index.extensions[type]?[number], for: "extension \(number) of \(type.quoted)")
    case .allExtensionNumbersOfType(let type):
      guard index.symbols[type] != nil else { return failure(.notFound, "type \(type.quoted) not found") }
      let numbers = index.extensions[type, default: [:]].keys.sorted()
      return .extensionNumbers(
        .with {
          $0.type = type
          $0.numbers = numbers
        }
      )
    case nil: return failure(.invalidArgument, "the request has no question that this version knows")
    }
  }

  private static func failure(_ code: RPCError.Code, _ message: String) -> Response.OneOf_Answer {
    .failure(
      .with {
        $0.code = Int32(code.rawValue)
        $0.message = message
      }
    )
  }
}
