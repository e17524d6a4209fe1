import { beforeAll, expect, test } from 'vitest';
import { placesOf, upload } from '../../cluster/import-export/imports.js';
import { callerOf } from '../../support/callers.js';
import { callsTo, existing, fieldsOf } from '../../support/existing-spaces.js';
import { writeRequest } from '../../support/writes.js';
import { useProject } from '../releases/project.js';

/* Trees where they meet concurrency, other programs, imports, undo and releases. test/cluster/cases/trees.yaml has the mutations. */

const treeFields = (space: string, tree = true) =>
  fieldsOf('id:unsigned parent_id:unsigned? code:string?', {
    parent_id: { references: space, tree },
    code: { unique: space === 'units' },
  });

const { cluster, command, gateway, lua, plan, release, send } = useProject(
  {
    units: { fields: treeFields('units') },
    links: { fields: treeFields('links') },
    desks: {
      fields: fieldsOf('id:unsigned unit_id:unsigned? place:unsigned', {
        unit_id: { references: 'units', unique: true },
        place: { unique: true },
      }),
    },
    seats: { fields: fieldsOf('id:unsigned place:unsigned?', { place: { unique: true } }) },
    drawers: existing(treeFields('drawers')),
    teams: {
      fields: treeFields('teams', false),
      rows: [
        [1, null, 'copy'],
        [2, 1, 'copy'],
      ],
    },
  },
  { names: ['instance001'] },
);
const { add, write } = callsTo(cluster, () => 'instance001');
const move = (space: string, id: number, parentId: number | null) =>
  write('update', space, { id, changes: { parent_id: parentId } });
const importUnits = (options: string, csv: string) =>
  upload(callerOf(gateway().url), `units.csv?${options}`, csv);
const violation = { code: 'CONSTRAINT_VIOLATED', constraint: 'parent_id.tree' };
const applied = { status: 'ok' };

beforeAll(() =>
  lua(`local drawers = box.schema.space.create('drawers', {engine = 'vinyl'})
    drawers:create_index('primary', {sequence = true})
    drawers:create_index('parent', {unique = false, parts = {{2, 'unsigned', is_nullable = true}}})`),
);

test('a generated id cannot complete a cycle with a dangling reference', async () => {
  await lua('box.space.drawers:insert({1, 2})');
  expect(await add('drawers', [null, 1])).toMatchObject(violation);
  expect(await add('drawers', [null, 1])).toMatchObject(applied);
});

test.each(['units', 'drawers'])(
  'of simultaneous moves that would form a ring, one is refused: %s',
  async (space) => {
    const ids = Array.from({ length: 10 }, (_, index) => 100 + index);
    await add(space, ...ids.map((id) => [id]));
    // Vinyl yields only for rows on the disk.
    await lua('box.cfg({vinyl_cache = 0}) box.snapshot()');
    const requests = ids.map((id) =>
      writeRequest('update', { id, changes: { parent_id: 100 + ((id + 1) % 10) } }, { space }),
    );
    // All writes begin before the first is in the log.
    const codes = await lua(
      `local fiber, codes = require('fiber'), {}
    local replies = fiber.channel(10)
    for _, request in ipairs(...) do fiber.new(function() replies:put(records.write(request)) end) end
    for _ = 1, 10 do codes[#codes + 1] = replies:get(10).code end
    return codes`,
      requests,
    );
    expect(codes).toEqual([violation.code]);
  },
);

test('plan names the cycles and the deep rows of another program, and a write repairs them', async () => {
  await lua(`box.atomic(function()
    for _, row in ipairs({{1, 2}, {2, 3}, {3, 2}, {4, 4}, {1000}}) do box.space.links:insert(row) end
    for id = 1001, 2002 do box.space.links:insert({id, id - 1}) end
  end)
  box.space.drawers:insert({50, 50})`);
  const { code, output } = await command('plan --all-constraints');
  expect(output).toContain('spaces.links: parent_id.tree is violated by a cycle of rows 2 and 3;');
  expect(output).toContain('a cycle of row 4;');
  expect(output).toContain('by row 2001, with more than 1000 ancestors');
  expect(code).toBe(0);
  expect(output).toContain('a cycle of row 50;');

  expect(await add('links', [5, 1])).toMatchObject(violation);
  expect(await write('update', 'links', { id: 2, changes: { code: 'a' } })).toMatchObject(applied);
  expect(await move('links', 2, 1000)).toMatchObject(applied);
  expect(await add('links', [5, 1])).toMatchObject(applied);
  expect(await move('links', 5, 2000)).toMatchObject(violation);
  expect(await move('links', 5, 1999)).toMatchObject(applied);
});

test.each([
  ['ids', 'id,parentId\n1,2\n2,3\n3,2\n4,4\n'],
  ['labels', 'code,parent.code\na,b\nb,c\nc,b\nd,d\n'],
])('the check of an import finds the cycles of a file with %s', async (_, csv) => {
  const before = await lua('return box.space.units:len()');
  expect(placesOf(await importUnits('', csv))).toEqual(
    [3, 4, 5].map((line) => expect.stringMatching(`^${line} parent.*below itself`)),
  );
  expect(await lua('return box.space.units:len()')).toBe(before);
});

test.each([
  ['upsert', 'id,parentId'],
  ['by=code', 'code,parent.code'],
])('an import with %s reverses a chain, but makes no cycle with stored rows', async (options, header) => {
  const importLines = (...lines: string[]) => importUnits(options, [header, ...lines].join('\n'));
  expect(await importLines('11,', '12,11', '13,12')).toMatchObject({ added: 3, problems: [] });
  expect(await importLines('11,12', '12,13', '13,')).toMatchObject({ updated: 3, problems: [] });
  const refusal = [expect.stringMatching(/^2 parent.*below itself/)];
  expect(placesOf(await importLines('13,11'))).toEqual(refusal);
  expect(placesOf(await importLines('13,11', '11,12'))).toEqual(refusal);
});

test.each([
  ['upsert', 'id,parentId', 200],
  ['by=code', 'code,parent.code', 300],
])(
  'an import with %s writes nothing if its lines close a cycle through stored rows',
  async (options, header, first) => {
    const [a, belowA, b, belowB] = [first, first + 1, first + 2, first + 3];
    await add(
      'units',
      [a, null, `${a}`],
      [belowA, a, `${belowA}`],
      [b, null, `${b}`],
      [belowB, b, `${belowB}`],
    );
    const report = await importUnits(options, `${header}\n${a},${belowB}\n${b},${belowA}`);
    expect(placesOf(report)).toEqual(
      [2, 3].map((line) => expect.stringMatching(`^${line} parent.*below itself`)),
    );
    expect(await send(`{ unit(id: ${a}) { parentId } }`)).toEqual({ unit: { parentId: null } });
  },
);

test('undo reverts a swap of unique values', async () => {
  await add('units', [401], [402]);
  await add('desks', [1, 401, 1], [2, 402, 2]);
  for (const [id, unitId, place] of [
    [1, null, 9],
    [2, 401, 1],
    [1, 402, 2],
  ])
    await write('update', 'desks', { id, changes: { unit_id: unitId, place } });
  expect(await command(`undo desks --since 1h --kind updated --apply`)).toMatchObject({ code: 0 });
  expect(await lua('return box.space.desks:select()')).toEqual([
    [1, 401, 1],
    [2, 402, 2],
  ]);
});

test('undo reverts a rotation of unique values among more rows than a batch has', async () => {
  const rows = Array.from({ length: 250 }, (_, index) => [index + 1, index + 1]);
  await lua(`box.atomic(function() for id = 1, ${rows.length} do box.space.seats:insert({id, id}) end end)`);
  await write('update', 'seats', { id: 1, changes: { place: null } });
  for (let id = 2; id <= rows.length; id++)
    await write('update', 'seats', { id, changes: { place: id - 1 } });
  await write('update', 'seats', { id: 1, changes: { place: rows.length } });
  expect(await command('undo seats --since 1h --kind updated --apply')).toMatchObject({ code: 0 });
  expect(await lua('return box.space.seats:select()')).toEqual(rows);
});

test('undo does not put a row back below its present descendant', async () => {
  await add('units', [21], [22, 21]);
  await move('units', 22, null);
  await move('units', 21, 22);
  const history = await command('history units 22 --kind updated --limit 1');
  const [, transaction] = /transaction (\S+)/.exec(history.output) ?? [];
  const { output } = await command(`undo units --transaction ${transaction} --apply`);
  expect(output).toContain('would violate the constraint parent_id.tree');
});

test('a node with a new tree enforces it for a gateway with the former declaration', async () => {
  const reply = await lua(`
    local catalog = require('records.catalog.catalog')
    local declared_space = require('records.declaration.declared_space')
    local declared = table.copy(require('records.catalog.spaces').parsed)
    declared.units = declared_space.copy(declared.units, function(copy) copy.is_tree = false end)
    declared.units.memo = require('records.declaration.memos').new()
    declared.units.declared_constraints, declared.units.has_constraints = {}, false
    local older = catalog.new({
      declared = declared, mistakes = {}, changed_meanings = {},
      own = require('records.catalog.spaces').catalog(), is_older = true,
    })
    return require('records.write.row_constraints').check(older:find('units'), {30, 30}, nil, {})`);
  expect(reply).toMatchObject(violation);
});

test('a derived field replaces a stored copy, and then changes without touching a row', async () => {
  const teams = { fields: treeFields('teams').slice(0, 2), removed: ['code'] };
  const derived = {
    code: { count: 'descendants' },
    level: { count: 'ancestors' },
    inner: { count: 'teams', filter: { teams: {} } },
  };
  const output = await release({ teams: { ...teams, derived } });
  expect(output).toMatch(/teams +enforce the constraint parent_id.tree/);
  expect(output).toContain('teams.code: added');
  expect(
    await send('{ teams(orderBy: { field: CODE }, filter: { code: { lt: 5 } }) { nodes { id code } } }'),
  ).toEqual({
    teams: {
      nodes: [
        { id: '2', code: 0 },
        { id: '1', code: 1 },
      ],
    },
  });
  expect(await send('mutation { addTeam(input: { id: 3 }) { team { code } } }')).toEqual({
    addTeam: { team: { code: 0 } },
  });

  const next = await plan({
    teams: { ...teams, derived: { code: { count: 'teams' }, inner: derived.inner } },
  });
  expect(next.output).toContain('Nothing that is stored changes');
  expect(next.output).toContain('Derived fields\n  teams.code: changed\n  teams.level: dropped\n');
  expect(next.output).toContain('Team.level was removed');
  // Each plan names the stored cycles.
  expect(next.output).toContain('a cycle of row 4;');
});
