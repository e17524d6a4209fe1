import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { layOutRelations, getLeftEdge } from '../../../web/console/state/relations-layout.js';
import { shop } from '../../support/browser/shop.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const spaces = declare({ ...shop, notes: { fields: [id, { name: 'text', type: 'string' }] } });
const schema = buildGatewaySchema(spaces);
const layOut = (has: (permission: string) => boolean, maxColumns = 5) =>
  layOutRelations(describeSpaces({ spaces, schema }, { has }), maxColumns);

test.each([3, 5, 20])(
  'boxes are inside of %s columns, and neither another box nor an arrow covers them',
  (maxColumns) => {
    const { boxes, boxWidth, arrows, width, height } = layOut(() => true, maxColumns);
    expect(Math.max(...boxes.map(({ column }) => column))).toBeLessThan(maxColumns);
    expect([boxes.length, arrows.length]).toEqual([13, 15]);
    const lanes = arrows.flatMap(({ path }) =>
      [...path.matchAll(/(\d+) (\d+) L(\d+)/g)].map(([, start, y, end]) => ({
        left: Math.min(Number(start), Number(end)),
        y: Number(y),
        height: 0,
      })),
    );
    expect(lanes).not.toEqual([]);
    const all = [
      ...boxes.map((box) => ({ left: getLeftEdge(box, boxWidth), y: box.y, height: box.height })),
      ...lanes,
    ];
    for (const one of all) {
      const touching = all.filter(
        ({ left, y, height: own }) => left === one.left && y <= one.y + one.height && one.y <= y + own,
      );
      expect(touching).toEqual([one]);
      expect(
        Math.min(one.left, one.y, width - one.left - boxWidth, height - one.y - one.height),
      ).toBeGreaterThanOrEqual(0);
    }
  },
);

test('boxes are wider if columns are left over', () => {
  expect(layOut(() => true, 20).boxWidth).toBeGreaterThan(layOut(() => true, 3).boxWidth);
});

test('an arrow tells what a removal does', () => {
  const cascades = layOut(() => true).arrows.filter(({ onRemove }) => onRemove === 'cascade');
  expect(cascades).toMatchObject([{ from: 'invoiceLines', field: 'invoiceId', to: 'invoices' }]);
});

test('a space that the user may not read has no box, and no arrow', () => {
  const { boxes, arrows } = layOut((permission) => permission === 'invoices:read');
  expect(boxes).toMatchObject([{ space: { many: 'invoices' }, references: [], column: 0, y: 0 }]);
  expect(arrows).toEqual([]);
});

test('spaces that refer only to each other do not push the main diagram down', () => {
  const teamId = { name: 'team_id', type: 'unsigned', references: 'teams' };
  const name = { name: 'name', type: 'string' };
  const withTeams = declare({ ...shop, teams: { fields: [id, name] }, players: { fields: [id, teamId] } });
  const described = describeSpaces(
    { spaces: withTeams, schema: buildGatewaySchema(withTeams) },
    { has: () => true },
  );
  expect(layOutRelations(described, 5).arrows).toEqual(expect.arrayContaining(layOut(() => true).arrows));
});
