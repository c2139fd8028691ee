# Runs "stalemate watch kafka" in Kubernetes. Enter your brokers and the user's password, then:
#
#   kubectl apply -f kubernetes.yaml
apiVersion: v1
kind: Secret
metadata:
  name: stalemate-watch
  labels: {app.kubernetes.io/name: stalemate-watch}
stringData:
  # The same file as for Kafka's own tools. Without a login it can be empty.
  client.properties: |
    security.protocol=SASL_SSL
    sasl.mechanism=SCRAM-SHA-512
    sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="watch" password="change-me";
    ssl.truststore.type=PEM
    ssl.truststore.location=/etc/stalemate/ca.pem
  # The certificate authority of the brokers. The image has none of its own.
  ca.pem: |
    -----BEGIN CERTIFICATE-----
    -----END CERTIFICATE-----
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: stalemate-watch
  labels: {app.kubernetes.io/name: stalemate-watch}
spec:
  replicas: 1 # a second one would raise every alarm twice
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: stalemate-watch}
  template:
    metadata:
      labels: {app.kubernetes.io/name: stalemate-watch}
      annotations: # for a Prometheus that finds pods by them
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: watch
          image: registry.example.com/stalemate:latest # build it with the Dockerfile, and push it to your registry
          args:
            - watch
            - kafka
            - --addr=kafka-bootstrap:9093
            - --command-config=/etc/stalemate/client.properties
            - --listen=:9404
            - --store=/evidence
          ports:
            - {name: metrics, containerPort: 9404}
          startupProbe: # it succeeds also while no broker answers
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 30
          readinessProbe:
            httpGet: {path: /healthz, port: metrics}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/stalemate, readOnly: true}
            - {name: evidence, mountPath: /evidence}
            - {name: state, mountPath: /state}
      volumes:
        - name: config
          secret: {secretName: stalemate-watch, defaultMode: 0440}
        - name: evidence # use a PersistentVolumeClaim to keep it longer than the pod
          emptyDir: {sizeLimit: 1Gi}
        - name: state # the requests that a broker has left unanswered, which a restarted container must not repeat
          emptyDir: {sizeLimit: 16Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: stalemate-watch
  labels: {app.kubernetes.io/name: stalemate-watch}
spec:
  selector: {app.kubernetes.io/name: stalemate-watch}
  ports:
    - {name: metrics, port: 9404, targetPort: metrics}
