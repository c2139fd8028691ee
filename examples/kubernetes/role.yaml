# What stalemate needs in the namespace of the pods.
#
#   kubectl apply -f role.yaml
#   kubectl create rolebinding stalemate --role stalemate --user USER
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: stalemate
rules:
  # To find the pods and their addresses, and to follow them.
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [services], verbs: [list]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  # To add the helpers, and to talk to them.
  - {apiGroups: [""], resources: [pods/ephemeralcontainers], verbs: [update]}
  - {apiGroups: [""], resources: [pods/exec], verbs: [create]}
  # Only for pods with a liveness probe, to tell its restarts from crashes.
  - {apiGroups: [""], resources: [events], verbs: [list]}
  # Only for --pods statefulset/NAME.
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get]}
  # Only for the fault delete-pod.
  - {apiGroups: [""], resources: [pods], verbs: [delete]}
