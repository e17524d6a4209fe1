import { forwardedIn, type Credentials } from './identity.js';

const loopbackAddress = /^(?:127\.\d{1,3}\.\d{1,3}\.\d{1,3}|::1|::ffff:127\.\d{1,3}\.\d{1,3}\.\d{1,3})$/;

export function isLoopbackAddress(address: string): boolean {
  return loopbackAddress.test(address);
}

/** Accepts a host of a URL or a setting: an address, in brackets or not, or `localhost`. */
export function isLoopbackHost(host: string): boolean {
  const bare = host.replace(/^\[(.*)\]$/, '$1');
  return bare.toLowerCase() === 'localhost' || isLoopbackAddress(bare);
}

/** Nearly all requests to a gateway have the same `Host`. */
let last = { authority: '', isLoopback: false };

/** Accepts the value of the header `Host`: a host with an optional port. */
export function isLoopbackAuthority(authority: string): boolean {
  if (authority !== last.authority) {
    last = { authority, isLoopback: isLoopbackHost(authority.replace(/:\d+$/, '')) };
  }
  return last.isLoopback;
}

/**
 * True if a request comes from this machine, under one of its own names (DNS rebinding). A proxy on this machine, such as that
 * of Vite, must not report another client or name: a tunnel does.
 */
export function isLocalRequest(credentials: Credentials): boolean {
  const { address, headers = {} } = credentials;
  return (
    headers.forwarded === undefined &&
    [address, ...forwardedIn(credentials, 'x-forwarded-for')].every(isLoopbackAddress) &&
    [headers.host ?? '', ...forwardedIn(credentials, 'x-forwarded-host')].every(isLoopbackAuthority)
  );
}
