# A nightly hunt as an indexed Job. Indexes 0 to 3 are the shards, and index 4 merges them.
#
#   kubectl apply -f kubernetes.yaml
#   kubectl create job --from=cronjob/stalemate-hunt hunt-now
#
# Each shard delivers its folder and succeeds, whatever it has found. So the merge decides whether the
# Job fails: on a finding, and if a shard is missing or did not finish. Its log has the summary, and
# the reports are in /results/JOB/merged.
#
# /results/latest links to the last merged folder, from which the next night goes on with the crash points that
# are left. It replays the findings of earlier nights, which count only if they still show. To begin with
# nothing, remove the link.
#
# The servers run as processes in each pod, so the image needs them and a shell:
#
#   FROM debian:12-slim
#   COPY stalemate etcd /usr/local/bin/
apiVersion: batch/v1
kind: CronJob
metadata:
  name: stalemate-hunt
spec:
  schedule: "17 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 5 # SHARDS and the merge
      parallelism: 4 # the merge starts when the first shard has ended
      activeDeadlineSeconds: 21600
      # A pod that is evicted is tried again; the result of the merge is final.
      backoffLimitPerIndex: 2
      podFailurePolicy:
        rules:
          - action: FailIndex
            onExitCodes:
              containerName: hunt
              operator: In
              values: [1, 2, 3, 254]
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000}
          containers:
            - name: hunt
              image: registry.example/stalemate-etcd:latest
              workingDir: /work
              command: [sh, -euc]
              args:
                - |
                  night=/results/$JOB shard=$JOB_COMPLETION_INDEX
                  mkdir -p "$night"
                  if [ "$shard" -lt "$SHARDS" ]; then
                    rm -rf hunt
                    if [ -e /results/latest/hunt.json ]; then cp -R /results/latest/. hunt; fi
                    stalemate hunt etcd --time 1h --shard "$shard/$SHARDS" --out hunt || echo "exit code $?"
                    rm -rf "$night/partial-$shard" "$night/shard-$shard"
                    if [ -e hunt/hunt.json ]; then
                      cp -R hunt "$night/partial-$shard"
                      mv "$night/partial-$shard" "$night/shard-$shard"
                    fi
                    exec touch "$night/ended-$shard"
                  fi
                  waited=0
                  while set -- "$night"/ended-*; { [ ! -e "$1" ] || [ $# -lt "$SHARDS" ]; } && [ "$waited" -lt "$PATIENCE" ]; do
                    sleep 10
                    waited=$((waited + 10))
                  done
                  rm -rf "$night/merged"
                  code=0
                  stalemate hunt merge "$night"/shard-* --out "$night/merged" || code=$?
                  if [ -e "$night/merged/hunt.json" ]; then ln -sfn "$JOB/merged" /results/latest; fi
                  exit "$code"
              env:
                - {name: SHARDS, value: "4"}
                - {name: PATIENCE, value: "10800"} # seconds that the merge waits for the other shards
                - {name: HOME, value: /work}
                - name: JOB
                  valueFrom:
                    fieldRef:
                      fieldPath: metadata.labels['batch.kubernetes.io/job-name']
              resources:
                requests: {cpu: "2", memory: 2Gi}
              volumeMounts:
                - {name: work, mountPath: /work}
                - {name: results, mountPath: /results}
          volumes:
            - name: work # the servers need a local disk
              emptyDir: {}
            - name: results
              persistentVolumeClaim:
                claimName: stalemate-results # ReadWriteMany
