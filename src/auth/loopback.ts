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
