import { type Address, formatAddress, isWildcard, parseAddress } from '../base/address.js';
import { asObject } from '../base/json.js';
import type { Instance } from './instances.js';
import { asText, fillTemplate, hasTemplate, valueAt } from './scopes.js';

/** One node of a replica set. `host` and `port` are where clients reach it. */
export interface NodeDefinition extends Address {
  readonly name: string;
  /** The addresses on which the process of the node listens. */
  readonly listen: readonly Address[];
  /** True for an anonymous replica, which neither votes nor confirms writes. */
  readonly isAnonymous?: boolean | undefined;
}

type ReportProblem = (problem: string) => void;

/** Names are restricted because an instance's name is also the name of its data directory. */
const instanceNamePattern = /^[A-Za-z0-9][\w.-]{0,62}$/;

/** Reads the name and the addresses of an instance of config.yaml. If they are invalid, reports why and returns null. */
export function defineNode(instance: Instance, report: ReportProblem): NodeDefinition | null {
  const { name } = instance;
  if (!instanceNamePattern.test(name)) {
    report(`invalid instance name ${JSON.stringify(name)}: use up to 63 letters, digits, "_", "-", "."`);
    return null;
  }

  const listen = parseListenAddresses(instance, report);
  if (listen === null) return null;
  const clientAddress = chooseClientAddress(instance, listen, report);
  if (clientAddress === null) return null;

  const node = { name, listen, ...clientAddress };
  const isAnonymous = valueAt(instance.options, 'replication', 'anon') === true;
  return isAnonymous ? { ...node, isAnonymous } : node;
}

const getAdvertisedUri = ({ options }: Instance): unknown =>
  valueAt(options, 'iproto', 'advertise', 'client');

/** Returns the addresses of `iproto.listen` that the gateway can use; null if any is invalid. */
function parseListenAddresses(instance: Instance, report: ReportProblem): readonly Address[] | null {
  const entries = valueAt(instance.options, 'iproto', 'listen');
  const allUris = Array.isArray(entries) ? entries.map((entry) => asObject(entry)['uri']) : [];
  const usableUris = allUris.filter((uri) => !isForNodesOnly(uri));
  const hasClientUri = usableUris.length > 0 || getAdvertisedUri(instance) != null;
  // If clients have no URI at all, the unusable URIs are parsed too, so that `parseUri` reports why they are unusable.
  const uris = hasClientUri ? usableUris : allUris;

  const addresses = uris.map((uri) => parseUri(uri, { instance, option: 'iproto.listen', report }));
  if (addresses.includes(null)) return null;
  return addresses.filter((address) => address !== null);
}

/** Returns the advertised address, else the first listen address that names a host; null after a problem. */
function chooseClientAddress(
  instance: Instance,
  listen: readonly Address[],
  report: ReportProblem,
): Address | null {
  const advertisedUri = getAdvertisedUri(instance);
  if (advertisedUri != null)
    return parseUri(advertisedUri, { instance, option: 'iproto.advertise.client', report });

  const address = listen.find((candidate) => !isWildcard(candidate));
  if (address !== undefined) return address;

  const { name } = instance;
  const [wildcard] = listen;
  report(
    wildcard === undefined
      ? `${name} has no address: set iproto.listen, such as [{uri: "127.0.0.1:3301"}]`
      : `${name} listens on every interface (${formatAddress(wildcard)}): set iproto.advertise.client to the address for clients`,
  );
  return null;
}

/** Fills in the template variables of a URI, and parses it. Returns null after a problem. */
function parseUri(
  uri: unknown,
  { instance, option, report }: { instance: Instance; option: string; report: ReportProblem },
): Address | null {
  const text = fillTemplate(asText(uri), instance.variables);
  const addressOrProblem = hasTemplate(text) ? explainUnfilledTemplate(text) : parseAddress(text);
  if (typeof addressOrProblem !== 'string') return addressOrProblem;

  // The message omits a URI with a login (`user@host`), because such a URI can contain a password.
  const quotedUri = text.includes('@') ? '' : ` ${JSON.stringify(text)}`;
  report(`${instance.name}: invalid ${option}${quotedUri}: ${addressOrProblem}`);
  return null;
}

/** True if the string has `{{ context.x }}`, whose value comes from a file or the environment of a node. */
const hasContextVariable = (text: string): boolean => /\{\{ *context\./.test(text);

/** Matches a URI that begins with `unix/`, `/`, `./` or `../`. */
const unixSocketPattern = /^(unix\/|\.{0,2}\/)/;

/** True for a URI that the gateway cannot use: a Unix socket, or a URI with a variable that only the node can fill in. */
function isForNodesOnly(uri: unknown): boolean {
  if (typeof uri !== 'string') return false;
  return unixSocketPattern.test(uri) || hasContextVariable(uri);
}

const explainUnfilledTemplate = (text: string): string =>
  hasContextVariable(text)
    ? 'only the nodes can read config.context: set iproto.advertise.client to an address without it'
    : 'unknown template variable';

/** Returns a problem for each node that has the address of an earlier node. */
export function findDuplicateAddresses(nodes: readonly NodeDefinition[]): string[] {
  const ownerByUri = new Map<string, string>();
  const problems: string[] = [];
  for (const node of nodes) {
    const uri = formatAddress(node);
    const owner = ownerByUri.get(uri);
    if (owner === undefined) ownerByUri.set(uri, node.name);
    else problems.push(`${owner} and ${node.name} have the same address, ${uri}`);
  }
  return problems;
}
