// swift-tools-version: 6.3
import Foundation
import PackageDescription

let strict: [SwiftSetting] = [
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  // In debug builds, the owner of some C types depends on the order in which modules are loaded.
  .enableUpcomingFeature("MemberImportVisibility", .when(configuration: .release)),
  .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  .enableUpcomingFeature("InferIsolatedConformances"),
]

// Release builds don't optimize the tests, because optimizing them takes longer than running them.
// SwiftPM indexes them to find their cases, which needs no index of Foundation.
// A failed expectation knows its line without debug information.
let tests: [SwiftSetting] =
  strict + [
    .unsafeFlags(["-Onone", "-index-ignore-system-modules"]),
    .unsafeFlags(["-Xfrontend", "-gnone"], .when(configuration: .release)),
  ]

// Debian's packages have an archive of each library. With these, programs also run where only glibc is installed.
let hasArchives = ["x86_64", "aarch64"].contains { architecture in
  ["expat", "sqlite3", "yaml", "z", "zstd"].allSatisfy {
    FileManager.default.fileExists(atPath: "/usr/lib/\(architecture)-linux-gnu/lib\($0).a")
  }
}
let archives =
  hasArchives
  ? ["-L", "\(Context.packageDirectory)/Sources/System/StaticLibraries", "-Xclang-linker", "-static-libgcc"]
  : []

let pmixHeaders = ["x86_64", "aarch64"].map { "-isystem/usr/lib/\($0)-linux-gnu/pmix2/include" }

// The programs in C read the input of users and of the network, and root runs some of them.
let hardened: [CSetting] = [
  .unsafeFlags(["-Wall", "-Wextra", "-fstack-protector-strong", "-fstack-clash-protection"]),
  .define("_FORTIFY_SOURCE", to: "3"),
]
// The start files of Swift would need its whole runtime.
let programInC: [LinkerSetting] = [
  .unsafeFlags(["-nostartfiles", "-Xclang-linker", "-Wl,-z,relro,-z,now,-z,noexecstack"])
]
let staticProgramInC: [LinkerSetting] =
  programInC + [
    .unsafeFlags(["-static-executable", "-Xclang-linker", "-static-pie"]),
    .unsafeFlags(["-ld-path=\(Context.packageDirectory)/Sources/System/link-static-pie"]),
  ]

// The standard library and Foundation are linked statically. A process then starts in 4 ms of CPU time instead of 7.
// The order matters: each library comes before its dependencies.
let selfContained: [LinkerSetting] = [
  .unsafeFlags(
    archives + ["-static-stdlib"]
      + [
        "Foundation", "FoundationInternationalization", "FoundationEssentials", "_FoundationCShims",
        "_FoundationCollections", "CoreFoundation", "_FoundationICU", "dispatch", "BlocksRuntime", "stdc++",
      ].map { "-l\($0)" }
      // The Swift runtime searches all exported symbols at each start, and Reeve needs none of them.
      + ["-Xlinker", "--no-export-dynamic"]
  )
]

let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let orderedCollections: Target.Dependency = .product(name: "OrderedCollections", package: "swift-collections")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let collections = [deque, orderedCollections, heap]
let grpcCore: Target.Dependency = .product(name: "GRPCCore", package: "grpc-swift-2")
let grpc = [grpcCore, .product(name: "GRPCNIOTransportHTTP2", package: "grpc-swift-nio-transport")]
let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nio = [nioCore, .product(name: "NIOPosix", package: "swift-nio")]
let swiftProtobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let protobuf = [.product(name: "GRPCProtobuf", package: "grpc-swift-protobuf"), swiftProtobuf]
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let tls: [Target.Dependency] = [
  crypto, .product(name: "SwiftASN1", package: "swift-asn1"),
  .product(name: "X509", package: "swift-certificates"), nioSSL,
]
let log: Target.Dependency = .product(name: "Logging", package: "swift-log")
let metrics: Target.Dependency = .product(name: "Metrics", package: "swift-metrics")
let web: [Target.Dependency] = [
  .product(name: "Hummingbird", package: "hummingbird"),
  .product(name: "HTTPTypes", package: "swift-http-types"),
]
let arguments: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")

// Applications that use the libraries may choose newer minor versions of the dependencies.
// Reeve's scripts keep the tested ones, so that a new one can't break the build. Package.resolved is not committed.
func versions(from tested: Version) -> Range<Version> {
  let isPinned = Context.environment["REEVE_PIN_DEPENDENCIES"] != nil
  return isPinned ? .upToNextMinor(from: tested) : .upToNextMajor(from: tested)
}

let package = Package(
  name: "reeve",
  products: [
    .executable(name: "reeve", targets: ["ReeveProgram"]),
    .executable(name: "reeve-step", targets: ["ReeveStep"]),
    .executable(name: "reeve-pmix", targets: ["ReevePMIx"]),
    .executable(name: "reeve-relay", targets: ["ReeveRelay"]),
    .executable(name: "reeve-spawn", targets: ["ReeveSpawn"]),
    .executable(name: "reeve-driver", targets: ["ReeveDriver"]),
    .executable(name: "reeve-lab", targets: ["ReeveLab"]),
    .library(name: "ReeveAPI", targets: ["ReeveAPI"]),
    .library(name: "ReeveClient", targets: ["ReeveClient", "ReeveAPI"]),
    .library(name: "ReeveFramework", targets: ["ReeveFramework", "ReeveClient", "ReeveAPI"]),
    .executable(name: "reeve-words", targets: ["ReeveWords"]),
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-collections", versions(from: "1.6.0")),
    .package(url: "https://github.com/apple/swift-argument-parser", versions(from: "1.8.0")),
    .package(url: "https://github.com/apple/swift-log", versions(from: "1.16.0")),
    .package(url: "https://github.com/apple/swift-metrics", versions(from: "2.13.0")),
    .package(url: "https://github.com/apple/swift-protobuf", versions(from: "1.39.0")),
    .package(url: "https://github.com/apple/swift-crypto", versions(from: "4.5.0")),
    .package(url: "https://github.com/apple/swift-asn1", versions(from: "1.7.0")),
    .package(url: "https://github.com/apple/swift-certificates", versions(from: "1.21.0")),
    .package(url: "https://github.com/apple/swift-nio", versions(from: "2.101.0")),
    .package(url: "https://github.com/apple/swift-nio-http2", versions(from: "1.46.0")),
    .package(url: "https://github.com/apple/swift-nio-ssl", versions(from: "2.37.0")),
    .package(url: "https://github.com/grpc/grpc-swift-2", versions(from: "2.4.0")),
    .package(url: "https://github.com/grpc/grpc-swift-nio-transport", versions(from: "2.9.0")),
    .package(url: "https://github.com/grpc/grpc-swift-protobuf", versions(from: "2.4.0")),
    .package(url: "https://github.com/apple/swift-http-types", versions(from: "1.8.0")),
    .package(url: "https://github.com/apple/swift-async-algorithms", versions(from: "1.1.0")),
    .package(url: "https://github.com/swift-server/async-http-client", versions(from: "1.37.0")),
    // The empty list of traits leaves out Hummingbird's configuration reader.
    .package(url: "https://github.com/hummingbird-project/hummingbird", versions(from: "2.28.0"), traits: []),
  ],
  targets: [
    // The data model and the cores. They use no I/O, clock or concurrency.
    .target(name: "ReeveModel", swiftSettings: strict),
    .target(
      name: "ReeveCore",
      dependencies: ["ReeveModel"] + collections,
      exclude: ["Master/Allocation/README.md"],
      swiftSettings: strict
    ),
    // These targets don't use pkg-config, because its options would hide the static archives.
    .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
    .systemLibrary(name: "CYaml", providers: [.apt(["libyaml-dev"])]),
    .target(
      name: "ReeveJobFile",
      dependencies: ["ReeveModel", "CZlib", "CYaml"],
      swiftSettings: strict
    ),

    // Functions that the module Glibc lacks.
    .systemLibrary(name: "CGlibc"),

    // The base of the runtimes.
    .target(name: "ReeveProcess", dependencies: ["CGlibc"], swiftSettings: strict),
    .target(
      name: "ReeveWire",
      dependencies: ["ReeveModel"] + protobuf + [grpcCore],
      swiftSettings: strict
    ),
    .target(name: "ReeveAPI", dependencies: protobuf + [grpcCore], swiftSettings: strict),
    .systemLibrary(name: "CZstd", providers: [.apt(["libzstd-dev"])]),
    .systemLibrary(name: "CSQLite", providers: [.apt(["libsqlite3-dev"])]),
    .target(
      name: "ReeveReplication",
      dependencies: ["ReeveModel", "ReeveWire", "CZstd"],
      swiftSettings: strict
    ),
    .target(
      name: "ReeveNode",
      dependencies: [
        "ReeveModel", "ReeveProcess", "CGlibc", crypto,
      ],
      swiftSettings: strict
    ),
    .target(
      name: "ReeveRuntime",
      dependencies: [
        "ReeveModel", log, metrics, deque, orderedCollections,
        .product(name: "NIOHTTP2", package: "swift-nio-http2"),
        .product(name: "NIOHPACK", package: "swift-nio-http2"),
        .product(name: "NIOTLS", package: "swift-nio"),
        .product(name: "CoreMetrics", package: "swift-metrics"),
      ] + grpc + protobuf + nio + tls,
      swiftSettings: strict
    ),

    .systemLibrary(name: "CExpat", providers: [.apt(["libexpat1-dev"])]),
    .target(
      name: "ReeveCloud",
      dependencies: [
        "CExpat", "ReeveProcess", .product(name: "AsyncHTTPClient", package: "async-http-client"),
        .product(name: "NIOHTTP1", package: "swift-nio"), crypto, nioSSL,
      ] + nio,
      swiftSettings: strict
    ),

    .target(
      name: "ReeveStorage",
      dependencies: ["ReeveModel", "ReeveCloud", "ReeveWire", swiftProtobuf, crypto],
      swiftSettings: strict
    ),

    .target(
      name: "ReeveEtcd",
      dependencies: ["ReeveModel", "ReeveReplication", "ReeveRuntime", "ReeveWire"] + grpc + protobuf,
      swiftSettings: strict
    ),

    // The files of the web page. C23 has #embed.
    .target(
      name: "CWeb",
      exclude: ["Files"],
      cSettings: [.unsafeFlags(["-std=c23", "-Wall", "-Wextra"])]
    ),
    .target(
      name: "ReeveGateway",
      dependencies: [
        "ReeveModel", "ReeveCore", "ReeveJobFile", "ReeveOutput", "ReeveRuntime", "CWeb", "CZstd", log,
        metrics,
        "ReeveAPI", "CZlib", swiftProtobuf,
        .product(name: "AsyncAlgorithms", package: "swift-async-algorithms"),
        .product(name: "HummingbirdTLS", package: "hummingbird"),
        .product(name: "HummingbirdCore", package: "hummingbird"),
        nioSSL, crypto,
      ] + nio + web,
      swiftSettings: strict
    ),

    // One runtime for each role.
    .target(
      name: "ReeveMaster",
      dependencies: [
        "ReeveJobFile",
        "ReeveModel", "ReeveCore", "ReeveRuntime", "ReeveWire", "ReeveReplication", "ReeveEtcd",
        "ReeveGateway", "ReeveAPI", "ReeveOutput", "ReeveProcess", "ReeveCloud", "ReeveStorage",
        "CGlibc", "CSQLite", deque, log, metrics,
      ] + grpc + protobuf
        + nio,
      swiftSettings: strict
    ),
    .target(
      name: "ReeveRack",
      dependencies: ["ReeveModel", "ReeveCore", "ReeveRuntime", "ReeveWire", log, metrics]
        + grpc,
      swiftSettings: strict
    ),
    .target(
      name: "ReeveAgent",
      dependencies: [
        "ReeveModel", "ReeveCore", "ReeveRuntime", "ReeveWire", "ReeveNode", "ReeveCloud", "ReeveStorage",
        log, metrics, swiftProtobuf,
      ] + grpc + nio,
      swiftSettings: strict
    ),

    // The programs in C. They need the Debian packages libmbedtls-dev, libpmix-dev and libjansson-dev.
    .executableTarget(name: "ReeveSpawn", cSettings: hardened, linkerSettings: staticProgramInC),
    .executableTarget(
      name: "ReeveStep",
      exclude: ["README.md"],
      cSettings: hardened,
      linkerSettings: staticProgramInC + ["mbedtls", "mbedx509", "mbedcrypto"].map { .linkedLibrary($0) }
    ),
    // libpmix has no archive. Nodes need it only to start ranks of Open MPI without mpirun.
    .executableTarget(
      name: "ReevePMIx",
      cSettings: hardened + [.unsafeFlags(pmixHeaders)],
      linkerSettings: programInC + [
        .unsafeFlags(["-static-stdlib", "-Xlinker", "--as-needed"]), .linkedLibrary("pmix"),
      ]
    ),
    .executableTarget(name: "ReeveRelay", cSettings: hardened, linkerSettings: staticProgramInC),
    // The driver is static, so that it also runs inside each container.
    .executableTarget(
      name: "ReeveDriver",
      cSettings: hardened,
      linkerSettings: staticProgramInC + [.linkedLibrary("jansson")]
    ),

    // Startup code that runs before `main`.
    .target(name: "CStartup", cSettings: [.unsafeFlags(["-Wall", "-Wextra"])]),

    // Clients and the command line.
    .target(
      name: "ReeveClient",
      dependencies: ["ReeveModel", "ReeveRuntime", "ReeveAPI", "ReeveJobFile", swiftProtobuf]
        + grpc,
      swiftSettings: strict
    ),
    .target(
      name: "ReeveFramework",
      dependencies: ["ReeveModel", "ReeveRuntime", "ReeveAPI", "ReeveClient", swiftProtobuf] + grpc,
      swiftSettings: strict
    ),
    .executableTarget(
      name: "ReeveWords",
      dependencies: ["ReeveAPI", "ReeveClient", "ReeveFramework", "CStartup"],
      exclude: ["run"],
      swiftSettings: strict,
      linkerSettings: selfContained
    ),
    .target(
      name: "ReeveOutput",
      dependencies: ["ReeveModel", "ReeveAPI", swiftProtobuf],
      swiftSettings: strict
    ),
    .target(
      name: "ReeveCommandClient",
      dependencies: [
        "ReeveModel", "ReeveRuntime", "ReeveWire", "ReeveAPI", "ReeveClient", "ReeveOutput", swiftProtobuf,
      ] + grpc,
      swiftSettings: strict
    ),
    .target(
      name: "ReeveConsole",
      dependencies: ["ReeveModel", "ReeveAPI", "ReeveClient", "ReeveOutput", "ReeveRuntime", swiftProtobuf],
      swiftSettings: strict
    ),
    .target(
      name: "ReeveSlurm",
      dependencies: [
        "ReeveModel", "ReeveAPI", "ReeveClient", "ReeveConsole", "ReeveJobFile", "ReeveOutput",
        "ReeveProcess",
        "ReeveRuntime", grpcCore, swiftProtobuf,
      ],
      swiftSettings: strict
    ),
    .target(
      name: "ReeveCLI",
      dependencies: [
        "ReeveModel", "ReeveCore", "ReeveJobFile", "ReeveMaster", "ReeveRack", "ReeveAgent", "ReeveRuntime",
        "ReeveClient", "ReeveOutput", "ReeveReplication", "ReeveEtcd", "ReeveGateway", "ReeveProcess",
        "ReeveAPI", "ReeveCommandClient", "ReeveConsole", "ReeveSlurm", "ReeveCloud", "CGlibc", arguments,
        log, swiftProtobuf,
      ],
      swiftSettings: strict
    ),
    .executableTarget(
      name: "ReeveProgram",
      dependencies: ["ReeveCLI", "ReeveSlurm", "CStartup"],
      swiftSettings: strict,
      linkerSettings: selfContained
    ),

    // The simulator and the benchmarks. `reeve simulate` and `reeve bench` start `reeve-lab`.
    .target(
      name: "ReeveSimulation",
      dependencies: ["ReeveModel", "ReeveCore", "ReeveJobFile"],
      swiftSettings: strict
    ),
    // Fault injection with real processes, for benchmarks and tests.
    .target(name: "ReeveFaults", dependencies: ["ReeveModel", "ReeveRuntime"], swiftSettings: strict),
    .target(
      name: "ReeveBench",
      dependencies: [
        "ReeveModel", "ReeveCore", "ReeveRuntime", "ReeveFaults", "ReeveClient", "ReeveAPI",
        "ReeveFramework", "ReeveMaster", "ReeveProcess", "ReeveReplication", "ReeveSimulation", "ReeveCloud",
        "ReeveCommandClient", "ReeveOutput", swiftProtobuf,
      ] + collections + nio,
      swiftSettings: strict
    ),
    .executableTarget(
      name: "ReeveLab",
      dependencies: [
        "ReeveModel", "ReeveJobFile", "ReeveRuntime", "ReeveOutput", "ReeveSimulation", "ReeveBench",
        "ReeveCLI", "ReeveClient", "ReeveCommandClient", "CStartup", arguments,
      ],
      swiftSettings: strict,
      linkerSettings: selfContained
    ),

    // Tests. Those that start processes have their own targets.
    .target(
      name: "ReeveTestSupport",
      dependencies: ["ReeveModel", "ReeveCore"],
      swiftSettings: strict
    ),
    .testTarget(
      name: "ReeveModelTests",
      dependencies: ["ReeveModel", "ReeveTestSupport"],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveCoreTests",
      dependencies: ["ReeveModel", "ReeveCore", "ReeveSimulation", "ReeveTestSupport", heap],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveJobFileTests",
      dependencies: ["ReeveModel", "ReeveJobFile", "ReeveTestSupport"],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveOutputTests",
      dependencies: ["ReeveModel", "ReeveOutput", "ReeveAPI", "ReeveMaster", "ReeveTestSupport"],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveGatewayTests",
      dependencies: [
        "ReeveModel", "ReeveCore", "ReeveAPI", "ReeveRuntime", "ReeveGateway", "ReeveTestSupport",
        log, metrics, swiftProtobuf,
      ],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveReplicationTests",
      dependencies: [
        "ReeveModel", "ReeveReplication", "ReeveRuntime", "ReeveEtcd", "ReeveFaults", "ReeveTestSupport",
      ],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveNodeTests",
      dependencies: ["ReeveModel", "ReeveNode", "ReeveProcess", "ReeveTestSupport"],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveCloudTests",
      dependencies: ["ReeveCloud", "ReeveFaults", "ReeveTestSupport"],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveWireTests",
      dependencies: [
        "ReeveModel", "ReeveCore", "ReeveWire", "ReeveTestSupport", "ReeveAPI", "ReeveMaster", "ReeveOutput",
        swiftProtobuf,
      ],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveMasterTests",
      dependencies: [
        "ReeveModel", "ReeveCore", "ReeveReplication", "ReeveRuntime", "ReeveMaster", "ReeveTestSupport",
        "ReeveAPI", "ReeveJobFile", "ReeveGateway", "ReeveWire",
      ] + protobuf + [log],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ReeveSimulationTests",
      dependencies: ["ReeveModel", "ReeveCore", "ReeveJobFile", "ReeveSimulation", "ReeveTestSupport"],
      exclude: ["PlantedBugSeeds.json", "Stories"],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ClusterTests",
      dependencies: [
        "ReeveAPI",
        "ReeveModel", "ReeveProcess", "ReeveRuntime", "ReeveClient", "ReeveFaults", "ReeveFramework",
        "ReeveWire", "ReeveTestSupport", "ReeveMaster", "ReeveAgent", "ReeveCommandClient", log,
      ] + grpc + protobuf,
      exclude: ["HTTP/existing_jobs.py", "HTTP/requirements.txt", "HTTP/strangers.py"],
      swiftSettings: tests
    ),
    .testTarget(
      name: "ChaosTests",
      dependencies: [
        "ReeveModel", "ReeveCore", "ReeveProcess", "ReeveRuntime", "ReeveClient", "ReeveWire",
        "ReeveReplication", "ReeveFaults", "ReeveSimulation", "ReeveTestSupport",
        "ReeveAPI", "ReeveCommandClient", "ReeveOutput", swiftProtobuf,
      ],
      swiftSettings: tests
    ),
    .testTarget(
      name: "TidyTests",
      dependencies: ["ReeveModel", "ReeveJobFile", "ReeveOutput", "ReeveRuntime", "ReeveTestSupport"],
      exclude: ["Help"],
      swiftSettings: tests
    ),
  ]
)

// The targets in each folder. Each has a subfolder with its name.
let folders = [
  "Sources/Scheduling": ["ReeveModel", "ReeveCore"],
  "Sources/Master": ["ReeveMaster", "ReeveReplication", "ReeveEtcd", "ReeveGateway"],
  "Sources/Rack": ["ReeveRack"],
  "Sources/Node": [
    "ReeveAgent", "ReeveNode", "ReeveSpawn", "ReeveStep", "ReevePMIx", "ReeveRelay", "ReeveDriver",
  ],
  "Sources/Clients": ["ReeveAPI", "ReeveClient", "ReeveFramework"],
  "Sources/CommandLine": ["ReeveCLI", "ReeveCommandClient", "ReeveConsole", "ReeveProgram", "ReeveSlurm"],
  "Sources/Shared": [
    "ReeveRuntime", "ReeveWire", "ReeveJobFile", "ReeveOutput", "ReeveProcess", "ReeveCloud", "ReeveStorage",
  ],
  "Sources/System": ["CExpat", "CGlibc", "CSQLite", "CStartup", "CYaml", "CZlib", "CZstd"],
  "Sources/Lab": ["ReeveSimulation", "ReeveBench", "ReeveFaults", "ReeveLab"],
  "Tests": ["ClusterTests", "ChaosTests", "TidyTests"],
  "Tests/Unit": package.targets.map(\.name).filter { $0.hasPrefix("Reeve") && $0.contains("Test") },
]
var paths = ["CWeb": "Sources/WebPage", "ReeveWords": "Examples/framework-swift"]
for (folder, names) in folders {
  for name in names { paths[name] = "\(folder)/\(name)" }
}
for target in package.targets { target.path = paths[target.name] }

// Reeve's scripts configure their builds with the following variables. See Scripts/runners/build.py.

// Compiles Reeve's Swift file by file, so that an edit compiles little. A whole module takes less time, which suits
// dependencies and generated code. Each batch parses its whole module, so the batches are large.
if Context.environment["REEVE_BUILD_INCREMENTAL"] != nil {
  let incremental = ["-no-whole-module-optimization", "-incremental", "-enable-batch-mode"]
  for target in package.targets where target.name != "ReeveAPI" {
    target.swiftSettings?.append(.unsafeFlags(incremental + ["-driver-batch-size-limit", "100"]))
  }
}

// Selects programs and test targets. SwiftPM would link all tests together, and build one product per call.
if let names = Context.environment["REEVE_BUILD_SELECTION"]?.split(separator: " ").map(String.init) {
  package.targets.removeAll { $0.isTest && !names.contains($0.name) }
  let programs = package.products.compactMap { $0 as? Product.Executable }.filter { names.contains($0.name) }
  let dependencies = programs.flatMap(\.targets).map { Target.Dependency.target(name: $0) }
  package.targets.append(
    .target(name: "SelectedPrograms", dependencies: dependencies, path: "Sources/System/SelectedPrograms")
  )
} else {
  // `swift test` runs the unit tests. The others need tools and a clean-up that `Scripts/test` provides.
  package.targets.removeAll { $0.isTest && $0.path?.hasPrefix("Tests/Unit/") != true }
  let support = package.targets.first { $0.name == "ReeveTestSupport" }
  support?.swiftSettings?.append(.define("RUNS_TESTS_SERIALLY"))
  // `swift run reeve` builds only one product, but `reeve` starts these programs from its directory.
  let helpers = ["ReeveSpawn", "ReeveDriver", "ReeveStep", "ReevePMIx", "ReeveRelay", "ReeveLab"]
  package.targets.first { $0.name == "ReeveProgram" }?.dependencies += helpers.map { .target(name: $0) }
}
