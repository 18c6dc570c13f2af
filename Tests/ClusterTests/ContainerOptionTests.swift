import Testing

extension ClusterTests.ParallelTests {
  @Suite("Container options and images", .timeLimit(.minutes(5))) struct ContainerOptionTests {
    @Test func `options reach the driver, and tasks follow their image`() async throws {
      // One rack, because the master may choose among racks before all of them have reported their room.
      try await TemporaryCluster.prepare(nodes: 2) { cluster in
        let driver = try ToyDriver.install(in: cluster)
        try await cluster.start(
          "--driver",
          "toy=\(driver)",
          "--attribute",
          "net=ib",
          "--attribute",
          "net=eth"
        )
        try await followImages(cluster)
        try await useScriptLines(cluster)
        try await showContainers(cluster)
      }
    }

    private func followImages(_ cluster: TemporaryCluster) async throws {
      try await cluster.expectToy(
        #"""
        await '[ $(reeve nodes -o wide | grep -c "driver=toy.*net=eth,net=ib") = 2 ]'
        reeve nodes -o jsonl | grep -c '"net":"eth,ib"'
        for n in 0 1; do reeve run --driver toy --image app$n --constraint node=node-$n -- true; done
        await '[ $(reeve nodes images -o name | wc -l) = 2 ]'
        reeve nodes images node-1 -o jsonl | sed 's/"lastUsed":"[^"]*"/TIME/'
        reeve nodes images node-7 2>/dev/null; echo $?
        for n in 1 0; do reeve run --driver toy --image app$n --constraint net=ib -- printenv REEVE_NODE; done
        curl -s -H "Authorization: Bearer $(reeve token print)" \
          "$(reeve ui --print | sed 's|/login.*||')/v1/images?node=node-0" | sed 's/"lastUseTime":"[^"]*"/TIME/'
        echo
        """#,
        prints: """
          2
          {"node":"node-1","image":"app1","driver":"toy","digest":"sha256:app1","size":1000,TIME}
          4
          node-1
          node-0
          {"images":[{"node":"node-0","name":"app0","driver":"toy","digest":"sha256:app0","sizeBytes":"1000",TIME}]}
          """
      )
    }

    private func useScriptLines(_ cluster: TemporaryCluster) async throws {
      try await cluster.expectToy(
        #"""
        printf '%s\n' '#!/bin/sh' '#REEVE --driver toy --image old --network none' \
          '#REEVE --mount /usr:/mnt:ro --mount /etc:/conf' 'cat $1/container-* > seen' > job.sh
        reeve submit -q --wait --id script --image new --mount /var:/mnt job.sh $TOY 2>/dev/null
        grep '^run' $TOY/calls; grep ^REEVE_DRIVER_NETWORK seen
        field script/job.sh "t['container']['mounts']"
        """#,
        prints: "script\nrun new\nREEVE_DRIVER_NETWORK=none\n['/etc:/conf', '/var:/mnt']"
      )
    }

    private func showContainers(_ cluster: TemporaryCluster) async throws {
      try await cluster.expectToy(
        #"""
        reeve submit -q --hold --id own --image example.org/team/tool:2 --pull never --mount .:/src:ro
        reeve show own/tool | grep '^ *\(command\|image\|mounts\|constraints\)' | tr -s ' ' | sed "s|$(pwd -P)|HERE|"
        field own/tool "t['command'], t['constraints'], t['container']['driver']"
        """#,
        prints: """
          own
          image example.org/team/tool:2 (pull: never)
          mounts HERE:/src:ro
          [] ['images=registry'] None
          """
      )
    }
  }
}
