import Foundation
import ReeveModel
import ReeveRuntime
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Remote users", .timeLimit(.minutes(5))) struct RemoteUserTests {
    /// Runs `reeve` with nothing but the installed login.
    private func remote(_ cluster: TemporaryCluster, _ words: String...) async throws -> Ended {
      try await cluster.reeve(words, environment: ["REEVE_ADDRESS": "", "REEVE_TOKEN_FILE": ""])
    }

    @Test func `a login works until it is revoked, also after a restart of the master`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let file = try cluster.write(
          try await cluster.reeve("token", "create", "--user", "ada").stdout,
          to: "ada"
        )
        let installed = try await remote(cluster, "login", file)
        #expect(installed.stdout.contains("as ada with access level user"), "\(installed)")
        let copy = try FileManager.default.attributesOfItem(
          atPath: "\(cluster.directory)/.config/reeve/clusters/127.0.0.1"
        )
        #expect(copy[.posixPermissions] as? Int == 0o600)
        #expect(try await remote(cluster, "submit", "--id", "mine", "--hold", "--", "true").status == 0)
        #expect(try await remote(cluster, "cancel", "mine").status == 0)
        #expect(try await remote(cluster, "token", "create", "--user", "root").status == 5)
        #expect(try await remote(cluster, "token", "list").status == 5)
        #expect(try await remote(cluster, "nodes", "invite").status == 5)
        #expect(try await remote(cluster, "nodes", "remove", "node-1").status == 5)

        try await cluster.killRole("master")
        for what in ["mine", "mine/true"] {
          #expect(try await remote(cluster, "show", what).stdout.contains("cancelled by ada"))
        }
        let id = try await cluster.reeve("token", "list", "-o", "name").stdout.filter { !$0.isNewline }
        #expect(try await cluster.reeve("token", "revoke", id).status == 0)
        let rejected = try await remote(cluster, "ps")
        #expect(rejected.status == 5 && rejected.stderr.contains("revoked"), "\(rejected)")
        #expect(try await cluster.reeve("token", "revoke", id).status == 4)
        #expect(try await remote(cluster, "logout").stdout == "logged out of cluster 127.0.0.1\n")
      }
    }

    @Test func `options, variables and the default choose among named clusters`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        func login(_ user: String) async throws -> String {
          try await cluster.reeve("token", "create", "--user", user).stdout
        }
        // The owner of a new job shows which login was used.
        func owner(_ words: [String], _ variables: [String: String] = [:]) async throws -> String {
          let none = ["REEVE_ADDRESS": "", "REEVE_TOKEN_FILE": ""].merging(variables) { $1 }
          let submitted = try await cluster.reeve(words + ["-q", "--hold", "--", "true"], environment: none)
          try #require(submitted.status == 0, "\(submitted)")
          let shown = try await cluster.reeve("show", submitted.stdout.filter(\.isNumber), "-o", "wide")
            .stdout
          return shown.firstMatch(of: /user +(\w+)/).map { String($0.1) } ?? ""
        }
        // Without a name, a login is named after its first master.
        let unnamed = try cluster.write(try await login("old"), to: "old")
        #expect(try await remote(cluster, "login", unnamed).status == 0)
        #expect(try await owner(["submit"]) == "old")
        for user in ["ada", "bob"] {
          let file = try cluster.write(try await login(user), to: user)
          #expect(try await remote(cluster, "login", file, "--name", "of-\(user)").status == 0)
        }
        let names = try await remote(cluster, "clusters", "-o", "name").stdout
        #expect(names == "local\n127.0.0.1\nof-ada\nof-bob\n")
        #expect(try await owner(["submit"]) == "bob")
        #expect(try await owner(["submit"], ["REEVE_CLUSTER": "127.0.0.1"]) == "old")
        let others = [
          "REEVE_CLUSTER": "of-bob", "REEVE_ADDRESS": "127.0.0.1:1", "REEVE_TOKEN_FILE": cluster.token,
        ]
        #expect(try await owner(["submit", "--cluster", "of-ada"], others) == "ada")
        #expect(try await owner(["--cluster=of-ada", "submit"]) == "ada")

        #expect(try await remote(cluster, "clusters", "use", "of-eve").status == 4)
        #expect(try await remote(cluster, "clusters", "use", "of-ada").status == 0)
        #expect(try await remote(cluster, "logout", "of-bob").status == 0)
        #expect(try await remote(cluster, "ps", "--cluster", "of-bob").status == 4)
        #expect(try await owner(["submit"]) == "ada")
        #expect(try await remote(cluster, "clusters", "use", "local").status == 0)
        #expect(try await remote(cluster, "clusters").stdout.contains(/local +yes/))
      }
    }

    @Test func `the configuration file names clusters`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          unset REEVE_ADDRESS REEVE_TOKEN_FILE REEVE_DATA
          mkdir -p ~/.config/reeve; file=~/.config/reeve/config.yaml
          cat > $file <<YAML
          # My clusters
          clusters:
            lab:
              address: "\(cluster.address)"  # fixed
              tokenFile: \(cluster.token)

            test:
              data: ~/data
            gone:
              data: /nowhere
          YAML
          reeve submit --cluster lab --id mine --hold -q -- true
          REEVE_CLUSTER=test reeve ps -o name
          reeve clusters use lab; reeve ps -o name; reeve clusters -o name | xargs
          reeve ps --cluster gone; echo $?
          reeve logout lab; echo $?
          sed -i s/lab:/renamed:/ $file; reeve ps; echo $?
          echo '    adress: a:1' >> $file; reeve clusters 2>&1 | sed 's/.*yaml, //'
          """
        )
        let expected = """
          mine
          mine
          the default cluster is now lab
          mine
          local lab test gone
          6
          2
          4
          line 11, column 5: unknown key "adress"
          hint: did you mean "address"?

          """
        #expect(ended.stdout == expected, "\(ended.stderr)")
      }
    }

    @Test func `a truncated, expired or foreign login isn't installed`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        func login(of token: Token, expires: Int64) throws -> String {
          let user = UserToken(caller: Caller(user: "ada", access: .user), expires: expires)
          return try LoginIssuer(token).login(user, at: [try Address(parsing: cluster.address)]).text
        }
        let own = try Token.read(cluster.token)
        let other = Token(text: String(repeating: "f", count: 64))
        let later = WallTime.machine.wholeSeconds + 3_600
        for (text, problem) in [
          (String(try login(of: own, expires: later).dropLast(100)), "incomplete"),
          (try login(of: own, expires: 1_000), "expired"),
          (try login(of: other, expires: later), "another cluster"),
        ] {
          let ended = try await remote(cluster, "login", try cluster.write(text, to: "bad"))
          #expect(ended.status == 5 && ended.stderr.contains(problem), "\(ended.stderr)")
        }
        #expect(cluster.text(".config/reeve/login") == "")
      }
    }
  }
}
