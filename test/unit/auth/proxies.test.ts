import { expect, test } from 'vitest';
import { createAddressFinder, isNetwork } from '../../../src/auth/proxies.js';

const addressOf = createAddressFinder(['10.0.0.0/8', '192.0.2.200', 'fd00::/8']);

test.each([
  ['198.51.100.1', '192.0.2.1', '198.51.100.1'],
  ['10.1.2.3', undefined, '10.1.2.3'],
  ['10.1.2.3', '192.0.2.1', '192.0.2.1'],
  ['::ffff:10.1.2.3', '192.0.2.1', '192.0.2.1'],
  ['fd00::1', '2001:db8::1', '2001:db8::1'],
  ['10.1.2.3', '203.0.113.9, 10.0.0.1,192.0.2.1, 192.0.2.200', '192.0.2.1'],
  ['10.1.2.3', '192.0.2.1:50000', '192.0.2.1'],
  ['10.1.2.3', '[2001:db8::1]:50000', '2001:db8::1'],
  ['10.1.2.3', '203.0.113.9, unknown', '10.1.2.3'],
  ['10.1.2.3', '203.0.113.9,', '10.1.2.3'],
  ['', '192.0.2.1', ''],
])('the client of the peer %j, which reports %j, is %j', (address, reported, expected) => {
  expect(addressOf({ authorization: null, address, headers: { 'x-forwarded-for': reported } })).toBe(
    expected,
  );
});

test.each(['0.0.0.0/0', '::/0', '10.0.0.0/33', '10.0.0.0/', '10.0.0', 'localhost', '*', 'fe80::1%eth0'])(
  '%s is no network of proxies',
  (text) => expect(isNetwork(text)).toBe(false),
);
