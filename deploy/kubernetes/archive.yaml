# The continuous backup. Its folder is below the volume, so that it can be moved away after a restore.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: archive
  labels: { app: archive }
spec:
  replicas: 1
  # Only one process may write to an archive.
  strategy: { type: Recreate }
  selector: { matchLabels: { app: archive } }
  template:
    metadata:
      labels: { app: archive, volume: archive }
    spec:
      affinity:
        # Only one host can mount the volume of the archive, so its users share a host.
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { volume: archive } }
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: archive
          image: employee-tools
          args: [archive, /archive/current, --keep, 7d]
          envFrom: [{ secretRef: { name: passwords } }]
          resources:
            # The memory of a node, and that of the command.
            requests: { cpu: 250m, memory: 1536Mi }
            limits: { memory: 1536Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: cluster, mountPath: /etc/employees/config.yaml, subPath: config.yaml, readOnly: true }
            - { name: archive, mountPath: /archive }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: cluster, configMap: { name: cluster } }
        - { name: archive, persistentVolumeClaim: { claimName: archive } }
        - { name: tmp, emptyDir: {} }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: archive
  labels: { app: archive }
spec:
  accessModes: [ReadWriteOnce]
  # About ten snapshots, and the log of eight days.
  resources: { requests: { storage: 50Gi } }
