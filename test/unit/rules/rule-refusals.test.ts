import { expect, test } from 'vitest';
import { findField, findSpace } from '../../../src/records/model/space.js';
import { explainRuleRefusal } from '../../../src/records/protocol/rule-refusals.js';
import type { FieldValues, WriteStep } from '../../../src/records/query/write.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const isModerated = { channel: 'moderated' };
const spaces = declare({
  channels: {
    rules: { moderated: { owner: { claim: 'sub' } } },
    fields: [id, { name: 'owner', type: 'string' }],
  },
  messages: {
    rules: { editable: { or: [{ author: { claim: 'sub' } }, isModerated] } },
    update: 'editable',
    fields: [
      id,
      { name: 'channel_id', type: 'unsigned', references: 'channels', update: isModerated },
      { name: 'author', type: 'string' },
      { name: 'text', type: 'string' },
      {
        name: 'code',
        type: 'string',
        unique: true,
        write: { or: [{ permission: 'codes:write' }, isModerated] },
      },
    ],
  },
});
const space = findSpace('messages', spaces);
const place = { space, path: 'input' };
const values = [1, 1, 'bob', 'Hello', 'a'];

const update = (changes: FieldValues): WriteStep => ({
  ...place,
  kind: 'update',
  id: 1,
  changes,
  expected: {},
});

function explain(step: WriteStep, { isNewRow = false, permissions = new Set<string>() } = {}) {
  const { explanation, guardedFields } = explainRuleRefusal(step, { isNewRow, permissions });
  return { explanation, names: guardedFields.map(({ name }) => name) };
}

test('a refused move names the field, the cure and the named rules, without a hint at before', () => {
  expect(explain(update({ channel_id: 2, text: 'Hi' }))).toEqual({
    explanation:
      ': to give channelId, it must match spaces.messages.fields.channel_id.update (channel: moderated). ' +
      'The rule of a field applies even to an unchanged or default value, so leave channelId out of the input unless you may set it. ' +
      'The row must also match spaces.messages.update (editable)',
    names: ['channel_id'],
  });
});

test('before is suggested only for a change of a field that the rule tests', () => {
  expect(explain(update({ author: 'ann' })).explanation).toContain('update: { before: … }');
  expect(explain(update({ text: 'Hi' }))).toEqual({
    explanation: ': it must match spaces.messages.update (editable)',
    names: [],
  });
});

test('a field whose rule the permissions satisfy is not blamed', () => {
  expect(explain(update({ code: 'b' })).names).toEqual(['code']);
  expect(explain(update({ code: 'b' }), { permissions: new Set(['codes:write']) }).names).toEqual([]);
});

test('a field that a new row requires is named, without the advice to leave it out', () => {
  expect(explain({ ...place, kind: 'add', values }, { isNewRow: true })).toEqual({
    explanation: ': to give code, it must match spaces.messages.fields.code.write',
    names: ['code'],
  });
});

test('an upsert blames the update rule of a field only if it has found its row', () => {
  const upsert: WriteStep = { ...place, kind: 'upsert', values, by: [findField('code', space)], changes: {} };
  expect(explain(upsert).names).toEqual(['channel_id', 'code']);
  expect(explain(upsert, { isNewRow: true }).names).toEqual(['code']);
  expect(explain(upsert).explanation).toContain(
    'An upsert needs channelId and code even for a stored row, so send an update instead, without channelId and code',
  );
});
