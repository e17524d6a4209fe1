import { groupFieldsByClaim } from '../../records/declaration/lowercase-claims.js';
import type { Space } from '../../records/model/space.js';
import { toLowercase } from '../../records/values/lowercase.js';
import type { NodeSteps } from '../node-steps.js';
import type { StoredSpaceLayout } from '../steps/step-results.js';
import type { DeclarationMatches, FieldMatch } from './access/matches.js';
import { locateField, readPages } from './stored-values.js';

/*
 * If a rule compares a field with a claim, `xK3` and `Xk3` are two owners, and a new `lowercase` would give each the rows of the
 * other. A leader refuses that within one field (schema/lowercase_alterations.lua). This search covers all spaces and shards.
 */

const maxNamedGroups = 5;

interface ComparedField extends FieldMatch {
  readonly space: Space;
}

/** Resolves to an obstacle for each claim whose stored values a new `lowercase` would merge. Rejects with OperatorError. */
export async function findMergedClaims(
  nodes: NodeSteps,
  matches: DeclarationMatches,
  layouts: readonly StoredSpaceLayout[],
): Promise<readonly string[]> {
  const allFields = matches.spaces.flatMap(({ space, fields }) =>
    fields.map((match) => ({ ...match, space })),
  );
  const obstacles: string[] = [];
  for (const [claim, fieldsOfClaim] of groupFieldsByClaim(matches.spaces.map(({ space }) => space))) {
    const fields = allFields.filter(
      (match) => fieldsOfClaim.has(match.field) && storesCaseSensitiveText(match),
    );
    const converted = fields.filter(({ field }) => field.isLowercase);
    if (converted.length === 0) continue;

    const unconverted = fields.filter(({ field }) => !field.isLowercase);
    const groups = await findMergedSpellings(nodes, [...converted, ...unconverted], layouts);
    if (groups.length === 0) continue;

    const names = converted.map(({ space, field }) => `${space.name}.${field.name}`).join(', ');
    const examples = groups.slice(0, maxNamedGroups).join('; ');
    obstacles.push(
      `${names}: lowercase would merge different values of the claim ${claim}, such as ${examples}. First give each owner a single spelling that no other owner has in lower case`,
    );
  }
  return obstacles;
}

function storesCaseSensitiveText({ field, before, isStored }: FieldMatch): boolean {
  const ignoresCase = before !== null && (before.isLowercase || before.collation !== null);
  return isStored && field.type === 'string' && !ignoresCase;
}

/** Resolves to texts such as `"xK3" and "Xk3"`. The converted fields must come first: only their values can be merged with others. */
async function findMergedSpellings(
  nodes: NodeSteps,
  fields: readonly ComparedField[],
  layouts: readonly StoredSpaceLayout[],
): Promise<readonly string[]> {
  const firstSpellings = new Map<string, string>();
  const groups = new Map<string, string>();
  for (const { space, field } of fields) {
    for (const shard of nodes.shards.all) {
      for await (const { values } of readPages(nodes, shard, locateField(space, field, layouts))) {
        for (const value of values.map(String)) {
          const key = toLowercase(value);
          const first = firstSpellings.get(key);
          if (first === undefined && field.isLowercase) firstSpellings.set(key, value);
          if (first !== undefined && first !== value)
            groups.set(key, `${JSON.stringify(first)} and ${JSON.stringify(value)}`);
        }
      }
    }
  }
  return [...groups.values()];
}
