# A pod that mounts the volume of raftarium-2 for a recovery. See docs/guides/kubernetes.md.
apiVersion: v1
kind: Pod
metadata: { name: recover }
spec:
  hostname: raftarium-2
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    fsGroup: 10001
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: node
      image: raftarium
      imagePullPolicy: IfNotPresent
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      command: [sleep, infinity]
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: configuration, mountPath: /etc/raftarium }
        - { name: tls, mountPath: /etc/tls }
  volumes:
    - { name: tls, secret: { secretName: raftarium-tls, defaultMode: 0440 } }
    - { name: data, persistentVolumeClaim: { claimName: data-raftarium-2 } }
    - { name: configuration, configMap: { name: raftarium } }
