/** The prefix of IPv4 addresses on an IPv6 socket. */
const mappedIpv4Prefix = '::ffff:';

/** An IPv6 address has eight groups of 16 bits, so the first four are its /64 network. */
const groupsPerAddress = 8;
const groupsPerNetwork = 4;

/** Matches the leading zeros of a group, but never its last digit. */
const leadingZeros = /^0+(?=.)/;

/**
 * Returns the key under which limits count a client without a token: its IPv4 address, or the /64 network of its IPv6
 * address. Internet providers give each customer a whole /64 network.
 */
export function getClientNetwork(address: string): string {
  const isIpv6 = address.includes(':');
  if (!isIpv6) return address;

  const isMappedIpv4 = address.startsWith(mappedIpv4Prefix) && address.includes('.');
  if (isMappedIpv4) return address.slice(mappedIpv4Prefix.length);

  const networkGroups = expandIpv6(address).slice(0, groupsPerNetwork);
  return `${networkGroups.join(':')}::/64`;
}

/** Returns the eight groups of an IPv6 address. Fills the gap `::` with zeros, and drops a zone such as `%eth0`. */
function expandIpv6(address: string): readonly string[] {
  const [withoutZone = ''] = address.split('%', 1);
  const [beforeGap = '', afterGap] = withoutZone.split('::');
  const leadingGroups = parseGroups(beforeGap);
  if (afterGap === undefined) return leadingGroups;

  const trailingGroups = parseGroups(afterGap);
  const gapLength = Math.max(0, groupsPerAddress - leadingGroups.length - trailingGroups.length);
  const zeroGroups = Array.from({ length: gapLength }, () => '0');
  return [...leadingGroups, ...zeroGroups, ...trailingGroups];
}

/** Splits at colons, and normalizes each group to lower case without leading zeros. */
function parseGroups(text: string): readonly string[] {
  if (text === '') return [];
  return text.split(':').map((group) => group.replace(leadingZeros, '').toLowerCase());
}
