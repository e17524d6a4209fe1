import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { placesOf, upload } from '../../cluster/import-export/imports.js';
import { callerOf } from '../../support/callers.js';
import { checkArbitrary, evaluateCheck, rowArbitrary, sampleFields } from '../../support/checks.js';
import { compileSettings } from '../../support/compiled.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from '../releases/project.js';

/* Constraints where they meet releases, imports, undo and concurrency. test/cluster/cases/constraints.yaml has the mutations. */

const state = {
  values: ['OPEN', 'WON', 'LOST'],
  default: 'OPEN',
  transitions: { OPEN: ['WON', 'LOST'] },
};
const stayFields = 'id:unsigned hotel:unsigned room_id:unsigned starts:unsigned ends:unsigned note:string';
const room = { references: 'rooms' };
const level = { values: ['10', '20', '30'], transitions: { 20: ['30'] } };
const parcelFields = 'id:unsigned label:string weight:integer';
const shiftFields = fieldsOf('id:unsigned crew_id:unsigned? hours:unsigned', {
  crew_id: { references: 'crews', on_remove: 'set_null' },
});

const { cluster, command, gateway, lua, plan, post, release, send } = useProject(
  {
    bids: { fields: fieldsOf('id:unsigned state:string', { state }) },
    folders: {
      fields: fieldsOf('id:unsigned parent_id:unsigned', {
        parent_id: { references: 'folders', is_nullable: true, immutable: true },
      }),
    },
    rooms: { fields: fieldsOf('id:unsigned hotel:unsigned'), rows: [[1, 1]] },
    stays: {
      fields: fieldsOf(stayFields, { room_id: room }),
      rows: [
        [1, 1, 1, 1, 2, 'Valid'],
        [2, 1, 1, 5, 2, 'Ends too early'],
        [3, 1, 1, 6, 2, 'Ends too early'],
        [4, 2, 1, 1, 2, 'In another hotel'],
      ],
    },
    parcels: {
      fields: fieldsOf(parcelFields),
      rows: [
        [1, 'é', 1],
        [2, 'éé', 2],
        [3, 'ééé', 3],
        [4, 'éééé', 4],
      ],
    },
    crews: { fields: fieldsOf('id:unsigned'), rows: [[1]] },
    shifts: { fields: shiftFields, rows: [[1, 1, 12]] },
    grades: { fields: fieldsOf('id:unsigned level:string', { level }), rows: [[1, '10']] },
    samples: { fields: sampleFields },
  },
  { names: ['instance001'] },
);

/** Resolves to the names of the violated constraints, or the codes of other errors. Empty if the mutation is applied. */
async function mutate(name: string, input: string): Promise<readonly unknown[]> {
  const { errors = [] } = await post(`mutation { ${name}(input: { ${input} }) { __typename } }`);
  return errors.map(({ extensions }) => extensions?.['constraint'] ?? extensions?.['code']);
}

async function importByCommand(space: string, csv: string, options = '') {
  const path = join(dirname(cluster().definition.path), `${space}.csv`);
  await writeFile(path, csv);
  return command(`import ${space} ${path} ${options}`.trim());
}

const importByRoute = (path: string, csv: string) => upload(callerOf(gateway().url), path, csv);

async function undoLastUpdate(space: string, id: number) {
  const { output } = await command(`history ${space} ${id} --kind updated --limit 1`);
  const [, transaction] = /transaction (\S+)/.exec(output) ?? [];
  return command(`undo ${space} --transaction ${transaction} --apply`);
}

describe('transitions', () => {
  test('of 20 simultaneous updates to two final values, only those to one value succeed', async () => {
    await mutate('addBid', 'id: 1');
    const wanted = Array.from({ length: 20 }, (_, index) => (index % 2 === 0 ? 'WON' : 'LOST'));
    const results = await Promise.all(wanted.map((value) => mutate('updateBid', `id: 1, state: ${value}`)));

    const { bid } = await send('{ bid(id: 1) { state } }');
    expect(results).toEqual(wanted.map((value) => (value === bid.state ? [] : ['state.transitions'])));
  });

  test('of 20 simultaneous updates that expect the former value, one succeeds', async () => {
    await mutate('addBid', 'id: 4');
    const updates = Array.from({ length: 20 }, () =>
      mutate('updateBid', 'id: 4, state: WON, expected: { state: OPEN }'),
    );
    const results = await Promise.all(updates);
    expect(results.filter((errors) => errors.length === 0)).toHaveLength(1);
  });

  test('hold for the import of a client, but not for that of the operator', async () => {
    const csv = 'id,state\n2,WON\n';
    expect(placesOf(await importByRoute('bids.csv', csv))).toEqual([
      '2 state: "WON" must be OPEN in a new row',
    ]);
    expect(await importByCommand('bids', csv)).toMatchObject({ code: 0 });
    expect(await importByCommand('bids', 'id,state\n2,LOST\n', '--upsert')).toMatchObject({ code: 0 });
    expect(await send('{ bid(id: 2) { state } }')).toEqual({ bid: { state: 'LOST' } });
  });

  test('do not hold for undo', async () => {
    await mutate('addBid', 'id: 3');
    await mutate('updateBid', 'id: 3, state: WON');
    expect(await undoLastUpdate('bids', 3)).toMatchObject({ code: 0 });
    expect(await send('{ bid(id: 3) { state } }')).toEqual({ bid: { state: 'OPEN' } });
  });
});

describe('an immutable reference to a later line of an import', () => {
  const csv = 'id,parentId\n1,2\n2,\n3,\n';

  test('is completed, and the same file can be imported again', async () => {
    expect(await importByRoute('folders.csv?upsert', csv)).toMatchObject({ added: 3, problems: [] });
    expect(await importByRoute('folders.csv?upsert', csv)).toMatchObject({ updated: 3, problems: [] });
    expect(await readParents()).toEqual(['2', null, null]);
  });

  test.each(['upsert', 'upsert&skip-invalid'])(
    'is not set in a row that was stored before: %s',
    async (options) => {
      const result = await importByRoute(`folders.csv?${options}`, 'id,parentId\n2,3\n3,\n');
      expect(placesOf(result)).toEqual(['2 parentId: 3 cannot be changed']);
      expect(await readParents()).toEqual(['2', null, null]);
    },
  );
});

describe('a release of constraints that stored rows contradict', () => {
  const rooms = { fields: fieldsOf('id:unsigned hotel:unsigned', { hotel: { immutable: true } }) };
  const stays = {
    checks: { ends_after_start: { ends: { gt: { field: 'starts' } } } },
    fields: fieldsOf(stayFields, { room_id: { ...room, same: ['hotel'] }, note: { max: 10 } }),
  };

  test('names these rows in its plan', async () => {
    await mutate('updateStay', 'id: 1, ends: 1');
    await mutate('updateStay', 'id: 1, ends: 3');

    const { code, output } = await plan({ rooms, stays });
    expect(output).toMatch(/rooms +enforce the constraint hotel.immutable/);
    expect(output).toContain('spaces.stays: ends_after_start is violated by rows 2 and 3;');
    expect(output).toContain('spaces.stays: room_id.same is violated by row 4;');
    expect(output).toContain('spaces.stays: min or max of note is violated by rows 2, 3 and 4;');
    expect(code).toBe(0);
  });

  test('keeps them readable, and lets them be corrected or removed', async () => {
    await release({ rooms, stays });
    expect((await send('{ stays { totalCount } }')).stays.totalCount).toBe(4);
    const { output } = await command('plan --all-constraints');
    expect(output).toContain('ends_after_start is violated by rows 2 and 3;');
    expect(output).toContain('min or max of note is violated by rows 2, 3 and 4;');
    expect(output).toContain('Nothing that is stored changes');

    expect(await mutate('updateStay', 'id: 2, note: "Early"')).toEqual(['ends_after_start']);
    expect(await mutate('updateStay', 'id: 2, ends: 9')).toEqual([]);
    expect(await mutate('removeStay', 'id: 3')).toEqual([]);
    expect(await mutate('updateStay', 'id: 4, hotel: 3')).toEqual(['room_id.same']);
    expect(await mutate('updateStay', 'id: 4, hotel: 1')).toEqual([]);
  });

  test('holds for the import and the undo of the operator', async () => {
    const imported = await importByCommand('stays', 'id,hotel,roomId,starts,ends,note\n9,2,1,5,2,Both\n');
    expect(imported.output).toContain('must refer to a row with the same hotel');
    expect(imported.output).toContain('must meet the condition ends > starts');
    expect(imported.code).toBe(1);

    const undone = await undoLastUpdate('stays', 1);
    expect(undone.output).toContain('its former values would violate the constraint ends_after_start');
    expect(await send('{ stay(id: 1) { ends } }')).toEqual({ stay: { ends: 3 } });
  });

  test('follows a rename, also under the former names', async () => {
    const fields = fieldsOf(stayFields.replace('ends', 'until'), {
      room_id: { ...room, same: ['hotel'] },
      until: { renamed_from: 'ends' },
    });
    const checks = { ends_after_start: { until: { gt: { field: 'starts' } } } };
    await release({ stays: undefined, visits: { renamed_from: 'stays', checks, fields } });
    expect(await mutate('updateVisit', 'id: 1, until: 0')).toEqual(['ends_after_start']);
    expect(await mutate('updateStay', 'id: 1, ends: 0')).toEqual(['ends_after_start']);
    expect(await mutate('updateStay', 'id: 1, hotel: 2')).toEqual(['room_id.same']);

    const output = await release({ visits: { renamed_from: 'stays', fields } });
    expect(output).toMatch(/visits +drop the constraint ends_after_start/);
    expect(await mutate('updateVisit', 'id: 1, until: 0')).toEqual([]);
  });
});

test.each([
  { limits: { min: 2 }, rows: 'row 1' },
  { limits: { max: 3 }, rows: 'row 4' },
])('plan accepts strings and numbers that are exactly at the new limit $limits', async ({ limits, rows }) => {
  const fields = fieldsOf(parcelFields, { label: limits, weight: limits });
  const { output } = await plan({ parcels: { fields } });
  expect(output).toContain(`min or max of label is violated by ${rows};`);
  expect(output).toContain(`min or max of weight is violated by ${rows};`);
});

test('set_null clears the reference of a row that violates a later check of another field', async () => {
  await release({ shifts: { fields: shiftFields, checks: { short: { hours: { lte: 8 } } } } });
  expect(await mutate('removeCrew', 'id: 1')).toEqual([]);
  expect(await send('{ shift(id: 1) { crewId hours } }')).toEqual({ shift: { crewId: null, hours: 12 } });
});

test('a node evaluates random checks as SQL does', async () => {
  const evaluateOnNode = `
    local compiled, rows = ...
    local space = table.copy(require('records.catalog.spaces').catalog():find('samples'))
    space.declared_constraints = require('json').decode(compiled).declared_constraints
    local check = require('records.constraints.compilation').compile_checks(space)[1]
    return require('fun').map(function(row) return check.is_violated(row) end, rows):totable()`;

  await fc.assert(
    fc.property(checkArbitrary, fc.array(rowArbitrary, { minLength: 10 }), async (check, rows) => {
      const tuples = rows.map((row) => sampleFields.map(({ name }) => row[name] ?? null));
      const expected = rows.map((row) => evaluateCheck(check, row) === false);
      const { spaces } = compileSettings({
        spaces: { samples: { fields: sampleFields, checks: { sample: check } } },
      });
      expect(await lua(evaluateOnNode, spaces['samples']?.compiled, tuples)).toEqual(expected);
    }),
    { numRuns: 200 },
  );
});
const readParents = async () =>
  (await send('{ folders { nodes { parentId } } }')).folders.nodes.map(
    ({ parentId }: { parentId: unknown }) => parentId,
  );
