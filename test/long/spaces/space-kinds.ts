import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/* Builds a space for each line of space-kinds.tsv. The file has no positions of fields and indexes: these are made up. */

interface Field {
  readonly name: string;
  readonly type: string;
}

interface Index {
  readonly name: string;
  readonly type: string;
  readonly unique: boolean;
  readonly parts: readonly Field[];
}

export interface Kind {
  /** Begins with the number of the application, since many have `users`. */
  readonly name: string;
  readonly key: readonly Field[];
  readonly shardingKey?: readonly Field[];
  readonly fields: readonly Field[];
  /** The first is the primary one. */
  readonly indexes: readonly Index[];
  readonly options: { readonly is_sync: boolean; readonly [option: string]: unknown };
}

function parseKind(line: string): Kind {
  const [application, name, keyTypes = '', isFirst, type = '', hasFormat, types, more = ''] =
    line.split('\t');
  const has = (trait: string): boolean => more.split(', ').includes(trait);
  const fieldsOf = (list: string, word: string): Field[] =>
    list.split(/[+,]/).map((each, index) => ({
      name: has('names not snake_case') ? `${word}Field${index}` : `${word}_${index}`,
      type: each,
    }));
  const key = keyTypes === 'unsigned' ? [{ name: 'id', type: keyTypes }] : fieldsOf(keyTypes, 'key');
  const values = has('one field only') ? [] : fieldsOf(types || 'string,unsigned', 'value');
  const indexes = Object.entries(secondaryIndexes)
    .filter(([trait]) => has(trait) || (trait === 'bucket_id' && has('sharded')))
    .map(([, { word, of, ...index }]) => {
      const parts = word === 'bucket_id' ? [{ name: word, type: of }] : fieldsOf(of, word);
      const isNamedAsField = word === 'bucket_id' || has('index named as its field');
      return { ...index, parts, name: (isNamedAsField && parts[0]?.name) || `by_${word}` };
    });
  const fields = [
    ...(isFirst === 'yes' ? [key, values] : [values, key]),
    ...indexes.map(({ parts }) => parts),
  ].flat();
  return {
    name: `app${application}_${name}`,
    key,
    fields,
    indexes: [{ name: 'pk', type, unique: true, parts: key }, ...indexes],
    options: {
      engine: has('vinyl') ? 'vinyl' : 'memtx',
      temporary: has('temporary'),
      is_sync: has('is_sync'),
      format: hasFormat === 'yes' ? fields : [],
    },
  };
}

const secondaryIndexes = {
  'non-unique index': { word: 'group', of: 'string', type: 'tree', unique: false },
  'unique index': { word: 'code', of: 'string', type: 'tree', unique: true },
  'multi-part index': { word: 'part', of: 'string,unsigned', type: 'tree', unique: false },
  'hash index': { word: 'token', of: 'string', type: 'hash', unique: true },
  'rtree index': { word: 'point', of: 'array', type: 'rtree', unique: false },
  bucket_id: { word: 'bucket_id', of: 'unsigned', type: 'tree', unique: false },
};

const lines = (await readFile(join(import.meta.dirname, 'space-kinds.tsv'), 'utf8')).split('\n');
export const kinds = lines.filter((line) => /^\d/.test(line)).map(parseKind);

export function declarationOf({ key, shardingKey, fields, indexes, options }: Kind): object {
  const trees = indexes.slice(1).filter(({ type }) => type === 'tree');
  return {
    existing: true,
    is_sync: options.is_sync,
    key: key.map(({ name }) => name),
    ...(shardingKey && { sharding_key: shardingKey.map(({ name }) => name) }),
    fields: fields.map((field) => {
      const index = trees.find(({ parts }) => parts.length === 1 && parts[0] === field);
      return { ...field, ...(index && { index: true, unique: index.unique }) };
    }),
    indexes: trees.filter(({ parts }) => parts.length > 1).map(({ parts }) => parts.map(({ name }) => name)),
  };
}

/** In Lua, with a `Kind` as its argument. */
export const createSpace = `
  local kind = ...
  local space, positions = box.schema.space.create(kind.name, kind.options), {}
  for position, field in ipairs(kind.fields) do positions[field.name] = position end
  for _, index in ipairs(kind.indexes) do
    local parts = {}
    for i, part in ipairs(index.parts) do parts[i] = {positions[part.name], part.type} end
    space:create_index(index.name, {type = index.type, unique = index.unique, parts = parts})
  end`;

/** The values of row `n` as clients have them, by type. They ascend with `n`. */
export const valuesOf = (n: number): Readonly<Record<string, unknown>> => ({
  string: ` 50%: é${n}`,
  unsigned: String(n === 0 ? 0 : 2n ** 63n + BigInt(n)),
  integer: String(n - 2),
  number: n * 1.5,
  double: n + 0.5,
  boolean: n > 0,
  uuid: `00000000-0000-4000-8000-00000000000${n}`,
  decimal: `${n}.50`,
  datetime: `197${n}-01-01T00:00:00.000Z`,
  varbinary: Buffer.from([255, n]).toString('base64'),
  map: { n },
  array: [n, 1],
  any: n === 0 ? 'text' : { list: [n, null], empty: {} },
});

/** In Lua: the application writes row 0 on its shard, with a last value that is not declared. 2.6 can make bytes only with SQL. */
export const insertRow = `
  local kind, bucket_count = ...
  local has_datetime, datetime = pcall(require, 'datetime')
  local values = {
    string = ' 50%: é0', unsigned = 0, integer = -2, number = 0, double = 0.5, boolean = false,
    uuid = require('uuid').fromstr('00000000-0000-4000-8000-000000000000'), decimal = require('decimal').new('0.50'),
    datetime = has_datetime and datetime.new(), map = {n = 0}, array = {0, 1}, any = 'text',
  }
  local text = ''
  for _, field in ipairs(kind.shardingKey or {}) do text = text .. tostring(values[field.type]) end
  local bucket = kind.shardingKey and require('digest').crc32(text) % bucket_count + 1
  if bucket and box.space._bucket:get(bucket) == nil then return end
  local row = box.tuple.new({'undeclared'})
  for _, field in ipairs(kind.fields) do
    if field.type == 'varbinary' then row = box.execute([[SELECT X'FF00', 'undeclared']]).rows[1] end
  end
  for position, field in ipairs(kind.fields) do
    local value = field.name == 'bucket_id' and bucket or values[field.type]
    if field.type ~= 'varbinary' then row = row:update({{'!', position, value}}) end
  end
  box.space[kind.name]:insert(row)`;
