import { test } from 'vitest';
import {
  type Alert,
  expectAlerts,
  expectAlertsDuring,
  type Samples,
} from '../../support/hosts/prometheus.js';

/* The rule ArchiveBehind of deploy/prometheus, evaluated by promtool. */

const age = 'archive_age_seconds';
const behind = { alertname: 'ArchiveBehind' };

test.each<[string, Samples, Alert[]]>([
  ['no archive', { term: 1 }, []],
  ['a healthy archive', { [age]: 2 }, []],
  ['a stopped archive', { [age]: '0+60x10' }, [behind]],
  ['an archive that has caught up', { [age]: '0+60x8 2 2' }, []],
  ['a retired archive', { [age]: '0+60x7 stale' }, []],
  ['a stopped archive during a failover', { [age]: '0+60x9 stale' }, [behind]],
  [
    'one shard that is behind',
    { [`${age}{shard="a"}`]: 2, [`${age}{shard="b"}`]: 400 },
    [{ ...behind, shard: 'b' }],
  ],
])('alerts for %s', (_, samples, alerts) => expectAlerts([samples], alerts));

test('a stop of five minutes has no alert', () => {
  const stopped = Array.from({ length: 21 }, (_, index) => ({ [age]: 2 + 15 * index }));
  return expectAlertsDuring([...stopped, { [age]: 2 }], []);
});
