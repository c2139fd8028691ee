# etcd without DNS and without volumes, in an image that has only bash and sleep. The members reach each
# other through the addresses of Services.
apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: Service, metadata: {name: e-0}, spec: {selector: {statefulset.kubernetes.io/pod-name: e-0}, ports: [{port: 2380}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: e-1}, spec: {selector: {statefulset.kubernetes.io/pod-name: e-1}, ports: [{port: 2380}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: e-2}, spec: {selector: {statefulset.kubernetes.io/pod-name: e-2}, ports: [{port: 2380}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: e}
spec:
  serviceName: e
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: e}}
  template:
    metadata: {labels: {app: e}}
    spec:
      containers:
        - name: etcd
          image: local.test/etcd:1
          command:
            - bash
            - -c
            - >-
              own=E_${HOSTNAME#e-}_SERVICE_HOST;
              exec etcd --name $HOSTNAME --data-dir /tmp/data
              --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://127.0.0.1:2379
              --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://${!own}:2380
              --initial-cluster e-0=http://$E_0_SERVICE_HOST:2380,e-1=http://$E_1_SERVICE_HOST:2380,e-2=http://$E_2_SERVICE_HOST:2380
