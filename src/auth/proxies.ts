import { isIP, isIPv6 } from 'node:net';
import proxyAddr from '@fastify/proxy-addr';
import { readForwardedHeader, type Credentials } from './identity.js';

/** Matches `address` or `address/prefixLength`, without an IPv6 zone (`%eth0`) and with a prefix length above 0. */
const networkPattern = /^(?<address>[^/%]+)(?:\/(?<prefixLength>[1-9]\d*))?$/;

/**
 * True for an IP address, or a network such as `10.0.0.0/8`. False for `/0`: if all addresses were trusted proxies,
 * every client could forge its address.
 */
export function isNetwork(text: string): boolean {
  const { address, prefixLength } = networkPattern.exec(text)?.groups ?? {};
  if (address === undefined || !isIP(address)) return false;

  const addressBits = isIPv6(address) ? 128 : 32;
  return prefixLength === undefined || Number(prefixLength) <= addressBits;
}

/**
 * Returns a function that finds the address of a client behind trusted proxies.
 *
 * Each proxy appends the address of its peer to `X-Forwarded-For`. So the header is read from its end, up to the first
 * address that is not a trusted proxy. Earlier entries are ignored, because the client could have forged them.
 */
export function createAddressFinder(trustedProxies: readonly string[]): (credentials: Credentials) => string {
  if (trustedProxies.length === 0) return ({ address }) => address;

  const isProxy = proxyAddr.compile([...trustedProxies]);
  return (credentials) => traceClient(credentials, isProxy).address;
}

/** Returns a function that finds the scheme with which a client has connected, as trusted proxies report it in `X-Forwarded-Proto`. */
export function createSchemeFinder(
  trustedProxies: readonly string[],
): (credentials: Credentials) => 'http' | 'https' {
  const isProxy = proxyAddr.compile([...trustedProxies]);
  return (credentials) => {
    const { proxyCount } = traceClient(credentials, isProxy);
    if (proxyCount === 0) return 'http';
    // A proxy appends an entry, or passes on the single entry of the proxy before it.
    const [scheme] = readForwardedHeader(credentials, 'x-forwarded-proto').slice(-proxyCount);
    return scheme?.toLowerCase() === 'https' ? 'https' : 'http';
  };
}

/**
 * Returns the address of the client, and the number of trusted proxies that its request has passed. `proxyAddr.all` would take an entry
 * with a port, or any other text, for the address of a client.
 */
function traceClient(
  credentials: Credentials,
  isProxy: (address: string, hop: number) => boolean,
): { address: string; proxyCount: number } {
  const forwardedFor = readForwardedHeader(credentials, 'x-forwarded-for');
  let { address } = credentials;
  let proxyCount = 0;
  while (isProxy(address, proxyCount)) {
    proxyCount += 1;
    const peerAddress = stripPort(forwardedFor.pop() ?? '');
    // If the header has no further entry, or an invalid entry, the last trusted proxy counts as the client.
    if (!isIP(peerAddress)) break;
    address = peerAddress;
  }
  return { address, proxyCount };
}

/** Captures the address of `[2001:db8::1]:50000`, where the port is optional. */
const bracketedIpv6 = /^\[(.*)\](?::\d+)?$/;
/** Captures the address of `192.0.2.1:50000`. */
const ipv4WithPort = /^([\d.]+):\d+$/;

/** Returns the bare address of an entry of `X-Forwarded-For`. Azure's proxies add a port. */
export function stripPort(entry: string): string {
  const match = bracketedIpv6.exec(entry) ?? ipv4WithPort.exec(entry);
  return match?.[1] ?? entry;
}
