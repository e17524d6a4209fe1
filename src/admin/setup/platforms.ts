/* What differs between systemd, Docker Compose and Kubernetes: the addresses of the nodes, and the files. */
import { ConfigError } from '../../base/errors.js';
import { describeExposure, type Exposure, restrictProxy } from './exposure.js';
import { parseGatewayPort } from './gateway-settings.js';
import { decideHosts, hasLoopbackNode, type HostChoices, type Hosts, loopbackAddress } from './hosts.js';
import type { ProductionConfig } from './production-config.js';
import { type GeneratedFile, readShippedFile } from './project-files.js';
import { describeGrowth, describeSingleServer } from './single-server-notes.js';
import type { Platform } from './state.js';
import { buildSystemdFiles, describeHosts } from './systemd-files.js';
import { dockerfilePath, type ExistingDockerfile, keepTarantoolImage } from './tarantool-images.js';

interface PlatformInput {
  /** Gets the names and addresses of the nodes. */
  readonly config: ProductionConfig;
  readonly choices: HostChoices;
  readonly previousHosts: Hosts | undefined;
  readonly gatewaySettings: GeneratedFile;
  readonly exposure: Exposure | undefined;
  readonly existingDockerfile: ExistingDockerfile;
}

export interface Deployment {
  readonly configPath: string;
  /** The file without the declaration, for platforms that replace a container when its file changes. */
  readonly nodeConfigPath?: string;
  /** All other generated files. */
  readonly files: readonly GeneratedFile[];
  /** Only for systemd. */
  readonly hosts?: Hosts;
  /** Lines for the user. */
  readonly notes: readonly string[];
  /** What starts the deployment. */
  readonly nextStep: string;
}

const kubernetesFiles = [
  'kubernetes/kustomization.yaml',
  'kubernetes/namespace.yaml',
  'kubernetes/nodes.yaml',
  'kubernetes/gateway.yaml',
  'kubernetes/tools.yaml',
  'kubernetes/archive.yaml',
  'kubernetes/hold-nodes.yaml',
];

const foundingNote =
  'The nodes of a new cluster wait until you run `touch var/new-cluster` in each: see docs/containers.md';

/** The services of compose.yaml. */
const composeNodes = ['instance001', 'instance002', 'instance003'];

/** For each platform, the function that plans its deployment. Each rejects with ConfigError. */
export const deploymentPlanners: Readonly<Record<Platform, (input: PlatformInput) => Promise<Deployment>>> = {
  systemd: planSystemd,
  compose: planCompose,
  kubernetes: planKubernetes,
};

async function planSystemd({ config, choices, previousHosts, gatewaySettings, exposure }: PlatformInput) {
  const declared = { names: config.listNodeNames(), replicaSetCount: config.countReplicaSets() };
  const hosts = decideHosts(declared, choices, previousHosts);
  config.keepNodes(Object.keys(hosts.nodes));

  const isNodeOnLoopback = hasLoopbackNode(hosts) && !config.hasOwnListenAddress;
  if (isNodeOnLoopback) {
    config.listenOn(loopbackAddress);
    config.advertise(() => loopbackAddress);
  } else {
    config.advertise((node) => hosts.nodes[node] ?? node);
  }
  return {
    configPath: 'deploy/config.yaml',
    files: await buildSystemdFiles(hosts, {
      gatewayPort: parseGatewayPort(gatewaySettings),
      exposure,
      hasOwnDirectories: config.namesDataDirectories(),
      isNodeOnLoopback,
    }),
    hosts,
    notes: [
      ...describeHosts(hosts, previousHosts),
      ...describeExposure(exposure),
      ...describeSingleServer(hosts, { isNodeOnLoopback, memoryLimitBytes: config.findMemoryLimit() }),
      ...describeGrowth(hosts, previousHosts),
    ],
    nextStep: 'deploy/systemd/deploy.sh install',
  };
}

async function planCompose({
  config,
  choices,
  exposure,
  existingDockerfile,
}: PlatformInput): Promise<Deployment> {
  assertNoHosts(choices);
  config.advertise((node) => node);
  const nodes = config.listNodeNames().join(', ');
  const hasOtherNodes = nodes !== composeNodes.join(', ');
  const serviceNotes = hasOtherNodes
    ? [`Edit deploy/compose/compose.yaml: it needs a service and a volume for each of ${nodes}`]
    : [];
  const imageFiles = await planImages(existingDockerfile);
  const services = await readShippedFile('deploy/compose/compose.yaml');
  const proxyConfig = await readShippedFile('deploy/compose/haproxy.cfg');
  return {
    configPath: 'deploy/config.yaml',
    nodeConfigPath: 'deploy/compose/node-config.yaml',
    files: [...imageFiles, services, restrictProxy(proxyConfig, exposure)],
    notes: [...serviceNotes, ...describeExposure(exposure), foundingNote],
    nextStep:
      'docker compose --env-file deploy/compose/passwords.env -f deploy/compose/compose.yaml up --build',
  };
}

async function planKubernetes({ config, choices, existingDockerfile }: PlatformInput): Promise<Deployment> {
  assertNoHosts(choices);
  if (config.countReplicaSets() > 1)
    throw new ConfigError('The files for Kubernetes have one replica set', [
      'use systemd or Compose for shards, or write a StatefulSet for each shard yourself',
    ]);

  // The names of the pods in the StatefulSet of nodes.yaml, and their DNS names in its headless service.
  config.renameNodes((index) => `instance-${index}`);
  config.advertise((node) => `${node}.nodes`);

  const imageFiles = await planImages(existingDockerfile);
  const shippedFiles = await Promise.all(kubernetesFiles.map((name) => readShippedFile(`deploy/${name}`)));
  const replicas = `  replicas: ${config.listNodeNames().length}`;
  const files = shippedFiles.map(({ path, text }) => ({
    path,
    text: path.endsWith('nodes.yaml') ? text.replace(/^ {2}replicas: \d+$/m, replicas) : text,
  }));
  return {
    configPath: 'deploy/kubernetes/config.yaml',
    nodeConfigPath: 'deploy/kubernetes/node-config.yaml',
    files: [...imageFiles, ...files],
    notes: [foundingNote],
    nextStep:
      'push the images, name them in deploy/kubernetes/kustomization.yaml, and run kubectl apply -k deploy/kubernetes',
  };
}

async function planImages(existing: ExistingDockerfile): Promise<readonly GeneratedFile[]> {
  const dockerfile = keepTarantoolImage(await readShippedFile(dockerfilePath), existing);
  return [dockerfile, await readShippedFile(`${dockerfilePath}.dockerignore`)];
}

function assertNoHosts({ nodes, gateways, proxies, certificate, archive }: HostChoices): void {
  const namesHosts = [...nodes, ...gateways, ...proxies].length > 0 || archive !== undefined;
  if (namesHosts || certificate !== undefined)
    throw new ConfigError('Hosts and --certificate are only for systemd', [
      'omit them, or give --platform systemd',
    ]);
}
