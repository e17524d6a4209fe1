import type { IncomingHttpHeaders } from 'node:http';
import type { Credentials } from './identity.js';
import { isLoopbackAddress, isLoopbackAuthority } from './loopback.js';
import { stripPort } from './proxies.js';

/* Tells the developer's requests from those that a proxy or a tunnel on this machine has passed on. Both come from a loopback address. */

/** What the value of a proxy's header lists: clients or requested hosts, the pairs of RFC 7239, or neither. */
type ProxyHeaderKind = 'names' | 'pairs' | 'other';

const proxyHeaders: ReadonlyMap<string, ProxyHeaderKind> = new Map([
  ['forwarded', 'pairs'],
  ['x-forwarded', 'pairs'],
  ['x-forwarded-for', 'names'],
  ['forwarded-for', 'names'],
  ['x-original-forwarded-for', 'names'],
  ['x-real-ip', 'names'],
  ['client-ip', 'names'],
  ['x-client-ip', 'names'],
  ['x-cluster-client-ip', 'names'],
  ['x-originating-ip', 'names'],
  ['x-remote-ip', 'names'],
  ['x-remote-addr', 'names'],
  ['true-client-ip', 'names'],
  ['cf-connecting-ip', 'names'],
  ['cf-connecting-ipv6', 'names'],
  ['cloudfront-viewer-address', 'names'],
  ['fastly-client-ip', 'names'],
  ['fly-client-ip', 'names'],
  ['x-appengine-user-ip', 'names'],
  ['x-azure-clientip', 'names'],
  ['x-envoy-external-address', 'names'],
  ['x-forwarded-host', 'names'],
  ['x-original-host', 'names'],
  ['x-forwarded-port', 'other'],
  ['x-forwarded-proto', 'other'],
  ['x-forwarded-scheme', 'other'],
  ['x-forwarded-server', 'other'],
  ['via', 'other'],
]);

/**
 * True if a request comes from this machine and is addressed to a loopback host, which prevents DNS rebinding.
 *
 * A request with a header of a proxy is local only if such headers name a client or a host, and all of these are loopback. So a local
 * development proxy such as Vite passes, but a tunnel from the internet does not. A proxy that adds no header cannot be detected.
 */
export function isLocalRequest({ address, headers = {} }: Credentials): boolean {
  if (!isLoopbackAddress(address) || !isLoopbackAuthority(headers.host ?? '')) return false;
  if (!Object.keys(headers).some((name) => proxyHeaders.has(name))) return true;

  const names = listClientsAndHosts(headers);
  return (
    names.length > 0 && names.every((name) => isLoopbackAuthority(name) || isLoopbackAddress(stripPort(name)))
  );
}

function listClientsAndHosts(headers: IncomingHttpHeaders): readonly string[] {
  return [...proxyHeaders].flatMap(([name, kind]) => {
    const value = headers[name]?.toString();
    if (value === undefined || kind === 'other') return [];
    return kind === 'pairs' ? listNamesInPairs(value) : value.split(',').map((entry) => entry.trim());
  });
}

/** Captures the value of each parameter `for` and `host`, without its quotes. */
const namingPair = /(?:^|[,;])\s*(?:for|host)\s*=\s*"?([^,;"]*)/gi;

const listNamesInPairs = (value: string): readonly string[] =>
  Array.from(value.matchAll(namingPair), ([, name = '']) => name.trim());
