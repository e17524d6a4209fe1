# `employee-gateway setup --platform kubernetes` writes this file into a project, with passwords.env and gateway.env. Then:
#   kubectl apply -k deploy/kubernetes
# docs/containers.md has the commands to begin a new cluster, plan, release, back up and restore.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: employees
resources:
  - namespace.yaml
  - nodes.yaml
  - gateway.yaml
  - tools.yaml
  - archive.yaml
generatorOptions:
  # `kubectl apply -l app=tools` gives changed files to the tools alone. The other pods keep theirs, which have other names.
  labels: { app: tools }
configMapGenerator:
  - name: cluster
    files: [config.yaml]
  - name: nodes
    files: [config.yaml=node-config.yaml]
  # Keeps its name, so that a change replaces no pod.
  - name: gateway-config
    files: [config.yaml]
    options: { disableNameSuffixHash: true, labels: { app: gateway } }
  - name: gateway
    envs: [gateway.env]
secretGenerator:
  - name: passwords
    envs: [passwords.env]
images:
  # Where your registry has what deploy/Dockerfile makes.
  - name: employee-gateway
    newName: registry.example.com/employee-gateway
    newTag: 0.12.0
  - name: employee-node
    newName: registry.example.com/employee-node
    newTag: 0.12.0
  - name: employee-tools
    newName: registry.example.com/employee-tools
    newTag: 0.12.0
