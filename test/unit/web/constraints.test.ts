import { describe, expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import type { ApiRow } from '../../../web/console/graphql/records.js';
import { ApiError } from '../../../web/console/graphql/response.js';
import {
  canChangeValue,
  explainFixedValue,
  listAllowedValues,
} from '../../../web/console/state/allowed-values.js';
import { findChildLists, listChildForms, parseFamily } from '../../../web/console/state/child-forms.js';
import { assignErrorsToInputs, type RowFormState } from '../../../web/console/state/record-form.js';
import { withSharedValuesOf } from '../../../web/console/state/shared-value-dialogs.js';
import { compareSharedValues } from '../../../web/console/state/shared-value-dialogs.js';
import { buildSharedFilters, listSharedValues } from '../../../web/console/state/shared-values.js';
import type { FieldDescription, SpaceDescription } from '../../../web/spaces.js';
import { hotelSpaces } from '../../support/browser/hotels.js';
import { declare } from '../../support/spaces.js';

const spaces = declare({
  ...hotelSpaces,
  desks: {
    checks: {
      named: {
        or: [{ kind: { ne: 'stand-up' } }, { region: { ne: 'kind > 1' } }, { region: { is_null: true } }],
      },
    },
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'region', type: 'string', is_nullable: true, immutable: true },
      { name: 'wing', type: 'string', default: 'north', immutable: true },
      { name: 'kind', type: 'string', values: ['stand-up', 'plain'] },
      {
        name: 'neighbor_id',
        type: 'unsigned',
        is_nullable: true,
        references: 'desks',
        same: ['region', 'wing'],
      },
    ],
  },
});
const described = describeSpaces({ spaces, schema: buildGatewaySchema(spaces) }, { has: () => true });

function getSpace(many: string): SpaceDescription {
  const space = described.find((candidate) => candidate.many === many);
  if (space === undefined) throw new Error(`There is no space ${many}`);
  return space;
}

function getField({ fields }: SpaceDescription, name: string): FieldDescription {
  const field = fields.find((candidate) => candidate.name === name);
  if (field === undefined) throw new Error(`There is no field ${name}`);
  return field;
}

const bookings = getSpace('bookings');
const rooms = getSpace('rooms');
const desks = getSpace('desks');
const status = getField(bookings, 'status');
const roomId = getField(bookings, 'roomId');
const typed = (text: string) => ({ text, seen: null });

const withStatus = (value: string | null): ApiRow => ({ id: '1', status: value });

describe('transitions', () => {
  test.each([
    ['a new row', [null], ['', 'on_hold']],
    ['a stored row', [withStatus('confirmed')], ['confirmed', 'canceled']],
    ['a null or hidden value', [withStatus(null)], null],
    ['mixed rows', [withStatus('on_hold'), withStatus('canceled'), withStatus(null)], ['canceled']],
  ])('limit the values of %s', (_, rows, values) => {
    expect(listAllowedValues(status, rows)).toEqual(values);
  });

  test('make a value without next values final', () => {
    expect(explainFixedValue(status, withStatus('canceled'))).toBe('"canceled" is final.');
    expect(canChangeValue(status, withStatus('canceled'))).toBe(false);
    expect(canChangeValue(status, withStatus('on_hold'))).toBe(true);
  });
});

const filterRooms = (form: RowFormState, space = rooms) =>
  buildSharedFilters(space, listSharedValues({ space: bookings, form }, roomId));
const filterDesks = (form: RowFormState) =>
  buildSharedFilters(desks, listSharedValues({ space: desks, form }, getField(desks, 'neighborId')));

describe('same', () => {
  test('filters by a stored value, a typed value, a default, and null', () => {
    expect(filterRooms({ row: { id: '1', hotelId: '2' }, edits: {} })).toEqual([{ hotelId: { eq: '2' } }]);
    expect(filterDesks({ row: null, edits: { region: typed('south ') } })).toEqual([
      { region: { eq: 'south' } },
      { wing: { eq: 'north' } },
    ]);
    expect(filterDesks({ row: null, edits: {} })).toEqual([{ wing: { eq: 'north' } }]);
    expect(filterDesks({ row: { id: '1', region: null }, edits: {} })).toEqual([
      { region: { isNull: true } },
    ]);
  });

  test('does not filter by an empty or invalid text, or without the permission', () => {
    expect(filterRooms({ row: null, edits: {} })).toEqual([]);
    expect(filterRooms({ row: null, edits: { hotelId: typed('Alp') } })).toEqual([]);

    const unfilterable = { ...rooms, fields: rooms.fields.map((field) => ({ ...field, operators: [] })) };
    expect(filterRooms({ row: { id: '1', hotelId: '2' }, edits: {} }, unfilterable)).toEqual([]);
  });

  test('finds the fields in which selected rows differ', () => {
    const rows = ['1', '2'].map((id) => ({ id, hotelId: id }));
    expect(compareSharedValues(bookings, { rows, reference: roomId })).toEqual({
      common: [],
      differing: [getField(bookings, 'hotelId')],
    });
  });

  test('fills only an empty value from the chosen row', () => {
    const chosen = { reference: roomId, space: rooms, row: { id: '4', hotelId: '2' } };
    const fill = (edits: RowFormState['edits']) =>
      withSharedValuesOf({ space: bookings, form: { row: null, edits } }, chosen);
    expect(fill({})).toEqual({ hotelId: typed('2') });
    expect(fill({ hotelId: typed('1') })).toEqual({ hotelId: typed('1') });
  });

  test('gives a new child the value of its parent', () => {
    const { input } = parseFamily({
      space: bookings,
      form: { row: { id: '1', hotelId: '2' }, edits: {} },
      lists: findChildLists(bookings, described, 'update'),
      children: { comments: [{ text: typed('Late') }] },
      changes: {},
    });
    expect(input).toMatchObject({ comments: { add: [{ hotelId: '2', text: 'Late' }] } });
  });

  test('filters the references of a child by its parent, if the parent is the shared value', () => {
    const space = getSpace('hotels');
    const lists = findChildLists(space, described, 'update');
    const family = {
      space,
      form: { row: { id: '2' }, edits: {} },
      lists,
      children: { bookings: [{}] },
      changes: {},
    };
    const childForms = lists.flatMap((list) => listChildForms(family, list));
    const values = childForms.flatMap((childForm) => listSharedValues(childForm, roomId));
    expect(buildSharedFilters(rooms, values)).toEqual([{ hotelId: { eq: '2' } }]);
  });
});

const violate = (field: string, constraint: string, reason = 'is refused') =>
  new ApiError('Refused', { code: 'CONSTRAINT_VIOLATED', field, constraint, reason, retryable: false });

describe('a violation', () => {
  test('states a check with titles and declared values, and leaves its strings alone', () => {
    expect(assignErrorsToInputs(desks.fields, violate('input.kind', 'named'), [desks])).toEqual({
      kind: 'Must meet the condition: Kind is not stand-up or Region is not "kind > 1" or Region is empty.',
    });
  });

  test('of a field without an input is a problem of the form, with the title of the field', () => {
    expect(assignErrorsToInputs([], violate('input.hotelId', 'room_id.same'), [bookings])).toEqual({
      '': 'Hotel: Must be the same as that of the room.',
    });
  });

  test('of a constraint that the page does not know has the reason of the gateway', () => {
    const error = violate('input', 'newer', 'violates the constraint newer');
    expect(assignErrorsToInputs(bookings.fields, error, [bookings])).toEqual({
      '': 'Violates the constraint newer.',
    });
  });
});
