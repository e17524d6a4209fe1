# A patch for a restore: the pods of the nodes mount their volumes, but run no Tarantool. See docs/containers.md.
spec:
  minReadySeconds: 0
  template:
    spec:
      # As the first process of a container, `sleep` ignores SIGTERM.
      terminationGracePeriodSeconds: 1
      containers:
        - name: node
          command: [sleep, infinity]
          readinessProbe: null
