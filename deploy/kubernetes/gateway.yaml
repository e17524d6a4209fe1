apiVersion: v1
kind: Service
metadata:
  name: gateway
spec:
  selector: { app: gateway }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway
  labels: { app: gateway }
spec:
  replicas: 2
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector: { matchLabels: { app: gateway } }
  template:
    metadata:
      labels: { app: gateway }
    spec:
      # STOP_DELAY_MS, STOP_TIMEOUT_MS and some more.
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
          labelSelector: { matchLabels: { app: gateway } }
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: gateway } }
      containers:
        - name: gateway
          image: employee-gateway
          envFrom: [{ configMapRef: { name: gateway } }]
          env:
            - { name: HOST, value: '0.0.0.0' }
            - { name: PORT, value: '4000' }
            - { name: CLUSTER_CONFIG, value: /etc/employees/mounted-config.yaml }
            - { name: TARANTOOL_USER, value: gateway }
            # Until every node of Kubernetes has heard that this pod is going.
            - { name: STOP_DELAY_MS, value: '5000' }
            - { name: TARANTOOL_PASSWORD_FILE, value: /etc/passwords/current }
            - { name: TARANTOOL_NEXT_PASSWORD_FILE, value: /etc/passwords/next }
            # One in gateway.env would conflict with the file.
            - { name: TARANTOOL_PASSWORD, value: '' }
          ports: [{ name: http, containerPort: 4000 }, { name: metrics, containerPort: 9464 }]
          startupProbe:
            httpGet: { path: /startupz, port: http }
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 6
          # Whether requests are to be sent here, which may have to wait for a leader: /readyz itself would take every
          # gateway out of service at each change of leader.
          readinessProbe:
            httpGet: { path: /readyz/accepting, port: http }
            periodSeconds: 1
            failureThreshold: 2
          resources:
            requests: { cpu: 500m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            # Kubernetes updates a mounted folder in the running pod, and the gateway loads the file at its release.
            - { name: config, mountPath: /etc/mounted, readOnly: true }
            - { name: passwords, mountPath: /etc/passwords, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: gateway-config } }
        - name: passwords
          secret:
            secretName: passwords
            items: [{ key: GATEWAY_PASSWORD, path: current }, { key: GATEWAY_NEXT_PASSWORD, path: next }]
            # The next password can be missing.
            optional: true
            defaultMode: 0440
        - { name: tmp, emptyDir: {} }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gateway
spec:
  minAvailable: 1
  selector: { matchLabels: { app: gateway } }
