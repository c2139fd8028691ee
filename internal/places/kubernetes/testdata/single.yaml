# One etcd with its data in an emptyDir, beside a sidecar whose processes it sees.
# It meets the security level restricted.
apiVersion: apps/v1
kind: Deployment
metadata: {name: single}
spec:
  selector: {matchLabels: {app: single}}
  template:
    metadata: {labels: {app: single}}
    spec:
      shareProcessNamespace: true
      securityContext: {runAsNonRoot: true, runAsUser: 1001, seccompProfile: {type: RuntimeDefault}}
      volumes: [{name: data, emptyDir: {}}]
      containers:
        - name: sidecar
          image: busybox:1.37
          command: [sleep, infinity]
          securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        - name: etcd
          image: quay.io/coreos/etcd:v3.5.21
          command: [etcd, --data-dir=/data/etcd, "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://127.0.0.1:2379"]
          ports: [{containerPort: 2379}]
          volumeMounts: [{name: data, mountPath: /data}]
          securityContext: *restricted
