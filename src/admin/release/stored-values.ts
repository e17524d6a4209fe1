import type { Space, SpaceField } from '../../records/model/space.js';
import { describeByteLimits, isWithinByteLimits } from '../../records/values/bytes-type.js';
import { toLowercase } from '../../records/values/lowercase.js';
import { matchesPattern } from '../../records/values/patterns.js';
import type { NodeSteps } from '../node-steps.js';
import type { StoredSpaceLayout } from '../steps/step-results.js';
import type { NodeStepArguments } from '../steps/step-table.js';
import type { DeclarationMatches, FieldMatch } from './access/matches.js';

/*
 * Compares stored values with a new `pattern`, `lowercase` or limit of bytes, for the plan of a release. The nodes cannot
 * evaluate a pattern, so the command reads the values in pages. Messages name rows by their ids, and never show a value.
 */

/** As in the messages of the nodes: declaration/problems.lua. */
const maxNamedRows = 10;

/** A stored string, or the number of bytes of a stored varbinary. */
type ScannedValue = string | number;
type FieldLocation = Omit<NodeStepArguments<'release.read_values'>[0], 'after'>;
type Shard = NodeSteps['shards']['all'][number];

/** A search for the rows that the operator must be told about. */
interface RowSearch {
  readonly matches: (value: ScannedValue) => boolean;
  /** Returns the warning. `rows` is a phrase such as `2 rows (7, 9)`. */
  readonly describe: (rows: string) => string;
}

interface FoundRows {
  readonly search: RowSearch;
  count: number;
  readonly firstIds: string[];
}

function createLowercaseSearch({ field, before }: FieldMatch): RowSearch | null {
  if (!field.isLowercase || before?.isLowercase === true) return null;
  return {
    matches: (value) => toLowercase(String(value)) !== value,
    describe: (rows) => `${field.name} changes to lower case in ${rows}; a rollback does not change it back`,
  };
}

function createPatternSearch({ field, before }: FieldMatch): RowSearch | null {
  const isUnchanged = field.pattern === before?.pattern && field.isLowercase === before.isLowercase;
  if (field.pattern === null || isUnchanged) return null;

  const toReleasedForm = (text: string) => (field.isLowercase ? toLowercase(text) : text);
  return {
    matches: (value) => !matchesPattern(toReleasedForm(String(value)), field),
    describe: (rows) =>
      `${field.name}.pattern is violated by ${rows}; such rows stay until you correct or remove them`,
  };
}

function createByteLimitSearch({ field, before }: FieldMatch): RowSearch | null {
  if (field.type !== 'varbinary') return null;
  const raisesMin = (field.min ?? 0) > (before?.min ?? 0);
  const lowersMax = (field.max ?? Infinity) < (before?.max ?? Infinity);
  if (!raisesMin && !lowersMax) return null;

  return {
    matches: (byteCount) => !isWithinByteLimits(Number(byteCount), field),
    describe: (rows) =>
      `${field.name} must have ${describeByteLimits(field)}, which is violated by ${rows}; such rows stay until you correct or remove them`,
  };
}

function listSearches(match: FieldMatch): readonly RowSearch[] {
  if (!match.isStored) return [];
  const searches = [createLowercaseSearch(match), createPatternSearch(match), createByteLimitSearch(match)];
  return searches.filter((search) => search !== null);
}

export function locateField(
  space: Space,
  field: SpaceField,
  layouts: readonly StoredSpaceLayout[],
): FieldLocation {
  const layout = layouts.find(({ name }) => name === space.name);
  // A space without a layout is stored as it is declared.
  if (layout === undefined) return { space: space.name, position: field.index + 1, type: field.type };

  const storedIndex = layout.fields.findIndex(({ name }) => name === field.name);
  return { space: layout.stored_name, position: storedIndex + 1, type: field.type };
}

/** Yields the values of a field on one shard. After a failover, the next leader continues behind the last page. */
export async function* readPages(nodes: NodeSteps, shard: Shard, location: FieldLocation) {
  let after: string | undefined;
  do {
    const { result: page } = await nodes.runOnLeader(shard, 'release.read_values', { ...location, after });
    yield page;
    after = page.next;
  } while (after !== undefined);
}

/** Runs all searches in one pass over the values of a field. */
async function findRows(
  nodes: NodeSteps,
  location: FieldLocation,
  searches: readonly RowSearch[],
): Promise<readonly FoundRows[]> {
  const results = searches.map((search): FoundRows => ({ search, count: 0, firstIds: [] }));
  for (const shard of nodes.shards.all) {
    for await (const page of readPages(nodes, shard, location)) {
      for (const found of results) {
        const isMatch = page.values.map(found.search.matches);
        const ids = page.ids.filter((_, index) => isMatch[index]);
        found.count += ids.length;
        found.firstIds.push(...ids.slice(0, maxNamedRows - found.firstIds.length));
      }
    }
  }
  return results.filter(({ count }) => count > 0);
}

function nameRows({ count, firstIds }: FoundRows): string {
  const noun = count === 1 ? 'row' : 'rows';
  const ellipsis = count > firstIds.length ? ', …' : '';
  return `${count.toLocaleString('en')} ${noun} (${firstIds.join(', ')}${ellipsis})`;
}

/**
 * Resolves to a warning for each new constraint that stored rows violate, and for each field whose values will change
 * to lower case. Rejects with OperatorError.
 */
export async function warnOfStoredValues(
  nodes: NodeSteps,
  matches: DeclarationMatches,
  layouts: readonly StoredSpaceLayout[],
): Promise<readonly string[]> {
  const warnings: string[] = [];
  for (const { space, fields } of matches.spaces) {
    for (const match of fields) {
      const searches = listSearches(match);
      if (searches.length === 0) continue;

      const path = `spaces.${space.name}.fields[${match.field.index}]`;
      const results = await findRows(nodes, locateField(space, match.field, layouts), searches);
      for (const found of results) warnings.push(`${path}: ${found.search.describe(nameRows(found))}`);
    }
  }
  return warnings;
}
