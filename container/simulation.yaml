# Runs one million simulator seeds in 100 shards. See apps/simulate/README.md.
apiVersion: batch/v1
kind: Job
metadata: { name: raftarium-simulation }
spec:
  completionMode: Indexed
  # Must equal the number of shards in the --shard flag below.
  completions: 100
  parallelism: 100
  # A violation (exit code 1) or a usage error (64) would recur, so that shard fails without a retry.
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      - action: FailIndex
        onExitCodes: { containerName: simulate, operator: In, values: [1, 64] }
  template:
    metadata: { labels: { app: raftarium-simulation } }
    spec:
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: simulate
          image: raftarium
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          # Shards are numbered from 1, but the Job's completion indexes start at 0.
          command:
            - sh
            - -c
            - |
              part=$((JOB_COMPLETION_INDEX + 1))
              exec raftarium simulate --seeds 1000000 --shard "$part/100" --jobs 1 --json
          resources: { requests: { cpu: "1", memory: 1Gi } }
