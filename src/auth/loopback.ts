import { readForwardedHeader, type Credentials } from './identity.js';

/** Matches `127.x.x.x`, `::1`, and `::ffff:127.x.x.x` (IPv4 on an IPv6 socket). */
const loopbackAddress = /^(?:127\.\d{1,3}\.\d{1,3}\.\d{1,3}|::1|::ffff:127\.\d{1,3}\.\d{1,3}\.\d{1,3})$/;

export function isLoopbackAddress(address: string): boolean {
  return loopbackAddress.test(address);
}

/** True for `localhost` and for a loopback address, which may be in brackets as in a URL: `[::1]`. */
export function isLoopbackHost(host: string): boolean {
  const withoutBrackets = host.replace(/^\[(.*)\]$/, '$1');
  return withoutBrackets.toLowerCase() === 'localhost' || isLoopbackAddress(withoutBrackets);
}

/** Caches the last result of `isLoopbackAuthority`, because nearly all requests have the same `Host`. */
let lastResult = { authority: '', isLoopback: false };

/** True if the value of a `Host` header, a host with an optional port, is a loopback host. */
export function isLoopbackAuthority(authority: string): boolean {
  if (authority !== lastResult.authority) {
    const withoutPort = authority.replace(/:\d+$/, '');
    lastResult = { authority, isLoopback: isLoopbackHost(withoutPort) };
  }
  return lastResult.isLoopback;
}

/**
 * True if a request comes from this machine and is addressed to a loopback host, which prevents DNS rebinding.
 *
 * The clients and hosts that proxies report must be loopback too. So a local development proxy such as Vite passes,
 * but a tunnel from the internet does not.
 */
export function isLocalRequest(credentials: Credentials): boolean {
  const { address, headers = {} } = credentials;
  // The header `Forwarded` is not parsed, and could name a remote client.
  if (headers.forwarded !== undefined) return false;

  const clientAddresses = [address, ...readForwardedHeader(credentials, 'x-forwarded-for')];
  if (!clientAddresses.every(isLoopbackAddress)) return false;

  const hosts = [headers.host ?? '', ...readForwardedHeader(credentials, 'x-forwarded-host')];
  return hosts.every(isLoopbackAuthority);
}
