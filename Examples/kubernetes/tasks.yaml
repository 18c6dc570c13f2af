# Prepares a namespace for the driver `kubernetes`, which runs each task as a pod.
#
#     kubectl apply --filename tasks.yaml
#
# The manual has the next steps, under "Use Kubernetes".
apiVersion: v1
kind: Namespace
metadata:
  name: reeve-tasks
  labels:
    # The users of a node can read the driver's token. This label keeps them from starting privileged pods with it.
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: reeve-driver
  namespace: reeve-tasks
---
# Kubernetes fills in a token that is valid until you delete this secret.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: reeve-driver
  namespace: reeve-tasks
  annotations:
    kubernetes.io/service-account.name: reeve-driver
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: reeve-driver
  namespace: reeve-tasks
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [create, get, list, watch, delete]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: reeve-driver
  namespace: reeve-tasks
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: reeve-driver
subjects:
  - kind: ServiceAccount
    name: reeve-driver
    namespace: reeve-tasks
