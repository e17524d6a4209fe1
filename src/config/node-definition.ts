import { type Address, formatAddress, isWildcard, parseAddress } from '../base/address.js';
import type { Instance } from './instances.js';
import { asMap, asText, fillTemplate, hasTemplate, valueAt } from './scopes.js';

/** One node of a replica set. `host` and `port` are where clients reach it. */
export interface NodeDefinition extends Address {
  readonly name: string;
  /** Where its process listens. */
  readonly listen: readonly Address[];
  /** True for an anonymous replica, which neither votes nor confirms writes. */
  readonly isAnonymous?: boolean | undefined;
}

/** Null after it has reported a problem. */
export function defineNode(instance: Instance, report: (problem: string) => void): NodeDefinition | null {
  const { name } = instance;
  // The name is also the name of its data directory.
  if (!/^[A-Za-z0-9][\w.-]{0,62}$/.test(name)) {
    report(`invalid instance name ${JSON.stringify(name)}: use up to 63 letters, digits, "_", "-", "."`);
    return null;
  }
  const read = (option: string, uri: unknown): Address | null => {
    const text = fillTemplate(asText(uri), instance.variables);
    const address = hasTemplate(text) ? explainTemplate(text) : parseAddress(text);
    if (typeof address !== 'string') return address;
    // A login in the URI can contain a password.
    report(`${name}: invalid ${option}${text.includes('@') ? '' : ` ${JSON.stringify(text)}`}: ${address}`);
    return null;
  };

  const listed = valueAt(instance.options, 'iproto', 'listen');
  const uris = Array.isArray(listed) ? listed.map((entry) => asMap(entry)['uri']) : [];
  const advertised = valueAt(instance.options, 'iproto', 'advertise', 'client');
  const known = uris.filter((uri) => !isForNodesOnly(uri));
  // Without an address for clients, the others are reported.
  const listen = (known.length > 0 || advertised != null ? known : uris).map((uri) =>
    read('iproto.listen', uri),
  );
  if (listen.includes(null)) return null;
  const bound = listen.filter((address) => address !== null);
  const isAnonymous = valueAt(instance.options, 'replication', 'anon') === true;
  const common = { name, listen: bound, ...(isAnonymous && { isAnonymous }) };

  if (advertised != null) {
    const address = read('iproto.advertise.client', advertised);
    return address === null ? null : { ...common, ...address };
  }
  const address = bound.find((candidate) => !isWildcard(candidate));
  if (address !== undefined) return { ...common, ...address };
  const everywhere = bound[0];
  report(
    everywhere === undefined
      ? `${name} has no address: set iproto.listen, such as [{uri: "127.0.0.1:3301"}]`
      : `${name} listens on every interface (${formatAddress(everywhere)}): set iproto.advertise.client to the address for clients`,
  );
  return null;
}

const isFromContext = (text: string): boolean => /\{\{ *context\./.test(text);

/** True for a unix socket, such as `unix/:/run/node.sock`, and for `{{ context.x }}`, which comes from files and variables of the nodes. */
const isForNodesOnly = (uri: unknown): boolean =>
  typeof uri === 'string' && (/^(unix\/|\.{0,2}\/)/.test(uri) || isFromContext(uri));

const explainTemplate = (text: string): string =>
  isFromContext(text)
    ? 'only the nodes can read config.context: set iproto.advertise.client to an address without it'
    : 'unknown template variable';

export function findDuplicateAddresses(nodes: readonly NodeDefinition[]): string[] {
  const owners = new Map<string, string>();
  return nodes.flatMap((node) => {
    const uri = formatAddress(node);
    const owner = owners.get(uri);
    if (owner !== undefined) return [`${owner} and ${node.name} have the same address, ${uri}`];
    owners.set(uri, node.name);
    return [];
  });
}
