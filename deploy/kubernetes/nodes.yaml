# The replica set: pods instance-0, instance-1, instance-2, each with a volume of its own.
apiVersion: v1
kind: Service
metadata:
  name: nodes
spec:
  clusterIP: None
  # Nodes find each other by these names before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app: node }
  ports: [{ name: iproto, port: 3301 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: instance
  # For `kubectl apply -l app=node`, which upgrades the nodes before the gateways.
  labels: { app: node }
spec:
  serviceName: nodes
  replicas: 3
  # None of them is ready before a majority is there.
  podManagementPolicy: Parallel
  # One at a time, and the next only when the last is ready again: two of three down are no majority.
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector: { matchLabels: { app: node } }
  template:
    metadata:
      labels: { app: node }
    spec:
      # A leader hands over first, which takes milliseconds, and then finishes its log.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: { matchLabels: { app: node } }
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: node } }
      containers:
        - name: node
          image: employee-node
          env:
            - name: TT_INSTANCE_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # Empty nodes begin a new cluster only if each has this file, so that lost volumes do not become an empty database.
            - { name: RECORDS_FOUNDING_PERMIT, value: var/new-cluster }
            - { name: RECORDS_EXPECTS_ARCHIVE, value: 'true' }
          envFrom: [{ secretRef: { name: passwords } }]
          ports: [{ name: iproto, containerPort: 3301 }]
          # Tarantool listens before it has read its data, so the probe asks whether the node runs and replicates. No startup or
          # liveness probe: a process that dies is started again anyway, and one that is frozen is no longer leader after a
          # second; such a probe would only kill nodes that read a large snapshot.
          readinessProbe:
            exec: { command: [env, -u, TT_INSTANCE_NAME, tarantool, container/probe.lua] }
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            # memtx.memory of config.yaml, and as much again for the process, its logs and replication.
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: var, mountPath: /opt/tarantool/employees/var }
            - { name: config, mountPath: /etc/employees, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: nodes } }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: var }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: nodes
spec:
  # Two unavailable nodes of three leave no quorum.
  maxUnavailable: 1
  selector: { matchLabels: { app: node } }
