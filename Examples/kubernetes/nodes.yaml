# Runs nodes of a Reeve cluster as pods. The master runs elsewhere, at an address that the pods can reach.
#
# 1. Make the image. Scripts/package writes the Containerfile and the Debian package that it installs:
#        Scripts/package && cd .build/packages
#        docker build --tag registry.example.com/reeve:0.2.0 --file Containerfile .
#        docker push registry.example.com/reeve:0.2.0
# 2. Enter this image below, and create the objects:
#        kubectl apply --filename nodes.yaml
# 3. Give the pods an invitation. They wait until it exists:
#        reeve nodes invite --count 3 | sed -n 's/^reeve agent --join //p' | tr -d '\n' |
#          kubectl --namespace reeve-nodes create secret generic invitation --from-file text=/dev/stdin
#
# The manual has the details, under "Use Kubernetes".
apiVersion: v1
kind: Namespace
metadata:
  name: reeve-nodes
  labels:
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
---
# An agent keeps its certificate in its data directory. A StatefulSet gives a restarted pod the same name and volume, so
# that it needs no new invitation.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: reeve
  namespace: reeve-nodes
spec:
  replicas: 3
  serviceName: reeve
  podManagementPolicy: Parallel
  # A change of this file doesn't stop running tasks. Drain each node, and then delete its pod.
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels:
      app.kubernetes.io/name: reeve
  template:
    metadata:
      labels:
        app.kubernetes.io/name: reeve
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The first process of the pod then reaps orphaned processes.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise each start would open the agent's private files to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: agent
          image: registry.example.com/reeve:0.2.0
          args:
            - agent
            - --name=$(POD_NAME)
            - --address=$(POD_IP):7079
            - --attribute=platform=kubernetes
            - --cpus=4
            # Less than the pod's limit, because the agent needs memory too.
            - --memory=7GiB
            - --cache=5GiB
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: REEVE_JOIN
              valueFrom: {secretKeyRef: {name: invitation, key: text}}
            - name: REEVE_DATA
              value: /var/lib/reeve
            - name: HOME
              value: /tmp
          ports:
            - name: agent
              containerPort: 7079
          resources:
            requests: {cpu: 4, memory: 8Gi}
            limits: {memory: 8Gi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          lifecycle:
            # Kubernetes signals only the agent. If the supervisor is signalled too, it stops the tasks, and the master
            # requeues them at once.
            preStop:
              exec:
                command: [sh, -c, 'kill "$(cat "$REEVE_DATA/agent/$POD_NAME/spawn.pid")"']
          volumeMounts:
            - name: data
              mountPath: /var/lib/reeve
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
