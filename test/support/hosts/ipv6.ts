import { networkInterfaces } from 'node:os';

/** Containers often have no IPv6, not even on loopback. */
export const hasIPv6 = Object.values(networkInterfaces()).some((addresses) =>
  addresses?.some(({ address }) => address === '::1'),
);
