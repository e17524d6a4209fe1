# The whole of it: copy both examples, passwords.env.example and gateway.env.example, to the same names without .example,
# fill them in, then kubectl apply -k deploy/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: employees
resources:
  - namespace.yaml
  - nodes.yaml
  - gateway.yaml
configMapGenerator:
  - name: cluster
    files: [config.yaml]
  - name: gateway
    envs: [gateway.env]
secretGenerator:
  - name: passwords
    envs: [passwords.env]
images:
  # Where your registry has what deploy/Dockerfile makes.
  - name: employee-gateway
    newName: registry.example.com/employee-gateway
    newTag: 0.6.0
  - name: employee-node
    newName: registry.example.com/employee-node
    newTag: 0.6.0
