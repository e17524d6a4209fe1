import { test } from 'vitest';
import {
  type Alert,
  expectAlerts,
  expectAlertsDuring,
  type Samples,
} from '../../support/hosts/prometheus.js';

/* The rules of deploy/prometheus for sick nodes and detours, evaluated by promtool. */

const led = { 'node_is_leader{shard="a",node="a1"}': 1 };
const sickLeader = 'node_sick{shard="a",node="a1",reason="slow-disk"}';
const stays = 'sick_leader_stays{shard="a",node="a1",reason="slow-disk",obstacle="cooldown"}';
const resignations = 'resignations_total{shard="a",node="a1",reason="slow-disk"}';
const detour = 'node_detour{shard="a",node="a1",via="a2"}';
const alert = (alertname: string): Alert => ({ alertname, shard: 'a', node: 'a1' });

test.each<[string, Samples, Alert[]]>([
  ['a healthy node', { [sickLeader]: 0, [resignations]: 3 }, []],
  ['a sick node', { [sickLeader]: 1 }, [alert('NodeSick')]],
  ['a sick leader that stays', { [sickLeader]: 1, [stays]: 1 }, [alert('SickLeaderStays')]],
  [
    'a resignation between two scrapes',
    { [sickLeader]: 0, [resignations]: '0x4 1x5' },
    [alert('LeaderResigned')],
  ],
  ['a detour', { [detour]: 1 }, [alert('GatewayTakesDetour')]],
])('alerts for %s', (_, samples, alerts) => expectAlerts([{ ...led, ...samples }], alerts));

test('a short sickness or detour has no alert', () => {
  const well = { ...led, [sickLeader]: 0 };
  const unwell = { ...led, [sickLeader]: 1, [stays]: 1, [detour]: 1 };
  return expectAlertsDuring([well, unwell, unwell, well], []);
});

test('a sickness that comes and goes is reported', () => {
  const scrapes = Array.from({ length: 18 }, (_, index) => ({
    ...led,
    [sickLeader]: Number(index % 3 === 0),
  }));
  return expectAlertsDuring(scrapes, [alert('NodeSick')]);
});
