# An idle pod for the commands of an operator: kubectl -n employees exec deploy/tools -- employee-gateway plan
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tools
  labels: { app: tools }
spec:
  replicas: 1
  # Only one host can mount the volume.
  strategy: { type: Recreate }
  selector: { matchLabels: { app: tools } }
  template:
    metadata:
      labels: { app: tools, volume: archive }
    spec:
      affinity:
        # Only one host can mount the volume of the archive, so its users share a host.
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { volume: archive } }
      # As the first process of a container, `sleep` ignores SIGTERM.
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: tools
          image: employee-tools
          command: [sleep, infinity]
          # Custom operations can need the variables of the gateways.
          envFrom: [{ configMapRef: { name: gateway } }, { secretRef: { name: passwords } }]
          resources:
            requests: { cpu: 10m, memory: 64Mi }
            # `backup` and `restore` need the memory of a node, beside their own.
            limits: { memory: 1536Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: cluster, mountPath: /etc/employees/config.yaml, subPath: config.yaml, readOnly: true }
            - { name: backups, mountPath: /backups }
            - { name: archive, mountPath: /archive }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: cluster, configMap: { name: cluster } }
        - { name: backups, persistentVolumeClaim: { claimName: backups } }
        - { name: archive, persistentVolumeClaim: { claimName: archive } }
        - { name: tmp, emptyDir: {} }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
  labels: { app: tools }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
