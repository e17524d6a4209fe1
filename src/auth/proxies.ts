import { BlockList, isIP, isIPv6 } from 'node:net';
import { forwardedIn, type Credentials } from './identity.js';

/** True for an address, or a network such as `10.0.0.0/8`. Not for `/0`: every client could choose its address. */
export function isNetwork(text: string): boolean {
  const [, address = '', prefix = '1'] = /^([^/%]+)(?:\/([1-9]\d*))?$/.exec(text) ?? [];
  return isIP(address) !== 0 && Number(prefix) <= (isIPv6(address) ? 128 : 32);
}

const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');

/**
 * Returns a function that finds the address of a client behind these proxies. Each proxy appends its peer to `X-Forwarded-For`,
 * so the header is read from its end, up to the first address that is no trusted proxy. The client has written the rest.
 */
export function createAddressFinder(trustedProxies: readonly string[]): (credentials: Credentials) => string {
  if (trustedProxies.length === 0) return ({ address }) => address;
  const trusted = new BlockList();
  for (const [address = '', prefix] of trustedProxies.map((network) => network.split('/'))) {
    if (prefix === undefined) trusted.addAddress(address, familyOf(address));
    else trusted.addSubnet(address, Number(prefix), familyOf(address));
  }
  return (credentials) => {
    let { address } = credentials;
    const reported = forwardedIn(credentials, 'x-forwarded-for');
    while (trusted.check(address, familyOf(address))) {
      const next = withoutPort(reported.pop() ?? '');
      if (isIP(next) === 0) break;
      address = next;
    }
    return address;
  };
}

/** Azure's proxies report `192.0.2.1:50000` and `[2001:db8::1]:50000`. */
const withoutPort = (text: string): string => text.replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2');
