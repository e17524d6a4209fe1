import type { GeneratedTable } from '../../testkit/generated-table.js';

/*
 * Items with an even serial number are stable: no client writes them. The items between them are volatile: clients move them in
 * every index, remove them and add them again. Volatile items have no weight and no amount, so all sums are known.
 */

/** The spaces exist twice, because a node scans a sharded space in another way. */
export const families = ['plain', 'sharded'] as const;
export type Family = (typeof families)[number];

export type Item = Readonly<ReturnType<typeof createItem>>;

/** The parts of the declaration that releases change. */
export interface Shape {
  readonly hasRankIndex: boolean;
  /** Clients keep using the old name. */
  readonly isWeightRenamed: boolean;
  readonly extraField: 'absent' | 'present' | 'erased';
}

export const firstShape: Shape = { hasRankIndex: true, isWeightRenamed: false, extraField: 'absent' };
/** The default of the field `extra`. */
export const extraValue = 7;
export const itemsPerOwner = 100;
export const colors = ['BLUE', 'GREEN', 'RED'] as const;
/** A prime above the number of items, so stable items have different ranks and labels. */
export const rankCount = 1_000_003;
export const slotCount = 7;
export const regionCount = 3;
/** The only user with a token. */
export const member = 1;

export const isMemberOf = (ownerId: number): boolean => ownerId % 10 !== 0;

/** The rank decides all values that can change. */
export function createItem(
  serial: number,
  {
    ownerCount,
    rank = (serial * 611_953) % rankCount,
  }: { readonly ownerCount: number; readonly rank?: number },
) {
  const isStable = serial % 2 === 0;
  return {
    ownerId: 1 + (Math.floor(serial / 2) % ownerCount),
    serial,
    isStable,
    rank,
    slot: rank % slotCount,
    color: colors[rank % colors.length] ?? colors[0],
    label: `${'x'.repeat(1 + (rank % 40))}${rank}`,
    weight: isStable ? 1 + rank : 0,
    // Quarters, whose sums are exact as floats too.
    amount: String(isStable ? (1 + rank) / 4 : 0),
  };
}

/** Without shards, the items of an owner are spread over the primary index. With shards, they are adjacent. */
export const toRow = (family: Family, item: Item): Item & { readonly id?: number } =>
  family === 'plain' ? { id: item.serial + 1, ...item } : item;

export const getId = (family: Family, { ownerId, serial }: Item): string =>
  family === 'plain' ? String(serial + 1) : `${ownerId}:${serial}`;

export function generateTables(ownerCount: number): readonly GeneratedTable[] {
  return families.flatMap((family): GeneratedTable[] => [
    {
      name: `${family}_owners`,
      rowCount: ownerCount,
      generateRow: (id) => ({ id, region: id % regionCount }),
    },
    {
      name: `${family}_members`,
      rowCount: ownerCount,
      generateRow: (id) => ({ ownerId: id, userId: isMemberOf(id) ? member : member + 1 }),
    },
    {
      name: `${family}_items`,
      rowCount: ownerCount * itemsPerOwner,
      generateRow: (position) => toRow(family, createItem(position - 1, { ownerCount })),
    },
  ]);
}

export const declareSpaces = (shape: Shape): object => ({
  ...declareFamily('plain', shape),
  ...declareFamily('sharded', shape),
});

function declareFamily(family: Family, { hasRankIndex, isWeightRenamed, extraField }: Shape): object {
  const isSharded = family === 'sharded';
  const shardBy = (field: string) => (isSharded ? { sharding_key: [field] } : {});
  const id = { name: 'id', type: 'unsigned' };
  const ownerId = { name: 'owner_id', type: 'unsigned', references: `${family}_owners` };
  return {
    [`${family}_owners`]: {
      ...shardBy('id'),
      read: { members: { user_id: { claim: 'sub' } } },
      write: true,
      fields: [id, { name: 'region', type: 'unsigned' }],
    },
    [`${family}_members`]: {
      ...shardBy('owner_id'),
      key: ['owner_id', 'user_id'],
      read: true,
      write: true,
      fields: [
        { ...ownerId, inverse: 'members' },
        { name: 'user_id', type: 'unsigned', index: true },
      ],
    },
    [`${family}_items`]: {
      ...shardBy('owner_id'),
      ...(isSharded && { key: ['owner_id', 'serial'] }),
      ...(extraField === 'erased' && { removed: ['extra'] }),
      read: { owner: 'readable' },
      write: true,
      fields: [
        ...(isSharded ? [] : [id]),
        ownerId,
        { name: 'serial', type: 'unsigned' },
        { name: 'label', type: 'string' },
        { name: 'is_stable', type: 'boolean' },
        { name: 'rank', type: 'unsigned', index: hasRankIndex },
        { name: 'slot', type: 'unsigned', index: true },
        { name: 'color', type: 'string', values: colors },
        {
          type: 'unsigned',
          ...(isWeightRenamed ? { name: 'mass', renamed_from: 'weight' } : { name: 'weight' }),
        },
        { name: 'amount', type: 'decimal' },
        ...(extraField === 'present' ? [{ name: 'extra', type: 'unsigned', default: extraValue }] : []),
      ],
    },
  };
}
