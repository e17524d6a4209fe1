import { expect, test } from 'vitest';
import { encoderFactories } from '../../../../src/import-export/export/encoders.js';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

const space = spaceWith({ name: 'full_name', type: 'string' });

test.each([
  ['no byte order mark', "id,fullName\r\n1,'-5\r\n"],
  ['other line breaks', "\uFEFFid,fullName\n1,'-5\n"],
  ['a quoted header', '\uFEFF"id","fullName"\r\n"1","\'-5"\r\n'],
  ['a padded header', "\uFEFFid, fullName\r\n1, '-5\r\n"],
  ['the declared names', "\uFEFFid,full_name\r\n1,'-5\r\n"],
  ['titles as names', "\uFEFFID,Full name\r\n1,'-5\r\n"],
  ['a title', "\uFEFFList\r\nid,fullName\r\n1,'-5\r\n"],
])('a file with %s is no export, so its apostrophe is a question', async (_, content) => {
  expect((await read(space, content)).problems).toMatchObject([{ question: { option: 'apostrophes' } }]);
  expect((await read(space, content, { apostrophes: 'keep' })).values).toEqual([[1, "'-5"]]);
});

test.each(['comma', 'semicolon', 'tab'])('an export with a %s loses its apostrophe', async (delimiter) => {
  const columns = space.fields.map((field) => ({ field, title: field.graphqlName }));
  const encoder = encoderFactories.csv(columns, new Map([['delimiter', delimiter]]));
  const content = encoder.head + encoder.encodeRows([['1', '-5']]);
  expect(await read(space, content)).toMatchObject({ values: [[1, '-5']], messages: [] });
});
