# A primary of Redis, and a replica that reaches it through a Service.
apiVersion: v1
kind: Service
metadata: {name: primary}
spec: {selector: {apps.kubernetes.io/pod-index: "0"}, ports: [{port: 6379}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: r}
data: {r-0: "repl-diskless-sync-delay 0\n", r-1: "replicaof primary 6379\n"}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: r}
spec:
  serviceName: r
  replicas: 2
  selector: {matchLabels: {app: r}}
  template:
    metadata: {labels: {app: r}}
    spec:
      volumes: [{name: conf, configMap: {name: r}}]
      containers:
        - name: redis
          image: redis:7
          command: [redis-server, /conf/$(POD), --dir, /data, --appendonly, "yes", --protected-mode, "no"]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          volumeMounts: [{name: conf, mountPath: /conf}, {name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
