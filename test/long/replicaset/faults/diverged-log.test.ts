import { expect, test } from 'vitest';
import { useCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';
import { waitForReplication } from '../../../support/replication.js';

const cluster = useCluster();

/** A snapshot writes the rows of vinyl to files in a directory of the space. */
const storeVinylRow = `
  local notes = require('records.storage.internal_spaces').create('notes', {engine = 'vinyl'})
  notes:create_index('id')
  notes:insert({1, 'Confirmed'})
  box.snapshot()`;

const storeUnconfirmedRow = `box.cfg({read_only = false}) box.space.notes:insert({2, 'Unconfirmed'})`;

// Tarantool 3 rolls unconfirmed rows back, without a copy.
test(
  'a former leader with an unconfirmed row and files of vinyl copies the data of the new leader',
  needs('Tarantool 2'),
  async () => {
    const leader = await cluster().waitForLeader();
    const followers = cluster().names.filter((name) => name !== leader);
    await cluster().evaluate(leader, storeVinylRow);
    await waitForReplication(cluster());

    await Promise.all(followers.map((name) => cluster().kill(name)));
    await cluster().evaluate(leader, storeUnconfirmedRow);
    await cluster().kill(leader);
    await cluster().restart(...followers);
    await cluster().waitForLeader();
    await cluster().restart(leader);

    await waitForReplication(cluster());
    expect(await cluster().evaluate(leader, 'return box.space.notes:select()')).toEqual([[1, 'Confirmed']]);
  },
);
