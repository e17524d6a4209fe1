import { test } from 'vitest';
import { type Alert, expectAlerts, type Samples } from '../../support/hosts/prometheus.js';

/* The rule QueueOverloaded of deploy/prometheus, evaluated by promtool. */

const refusals = 'queue_refusals_total{queue="cpu"}';

test.each<[string, Samples, Alert[]]>([
  ['no refusal', { [refusals]: 0 }, []],
  ['the first surge', { [refusals]: '0x8 610 610' }, [{ alertname: 'QueueOverloaded', queue: 'cpu' }]],
  ['a surge that is long over', { [refusals]: '0 610x9' }, []],
])('alerts for %s', (_, samples, alerts) => expectAlerts([samples], alerts));
