import { expect } from 'vitest';
import { parseValue } from './api-values.js';
import {
  camelCase,
  getSpace,
  nameRow,
  toList,
  toMap,
  toText,
  type Declaration,
  type Field,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import { isAdded } from './draw-releases.js';
import type { Project } from './project.js';

/* Reads the history around a release. The model is the history before that release, and docs/history.md. */

/** The entries that the first user sees, by the name of their space. */
export interface History {
  readonly declaration: Declaration;
  readonly entries: ReadonlyMap<string, readonly Row[]>;
}

/** Fails if any field of any version has an error. */
export async function readHistory(project: Project): Promise<History> {
  const { declaration } = project;
  const entries = new Map<string, readonly Row[]>();
  for (const { name, fields } of declaration.spaces) {
    const version = `{ ${fields.map((field) => camelCase(field.name)).join(' ')} }`;
    const entry = `{ kind id transaction before ${version} after ${version} }`;
    const page = await project.ask(`{ ${camelCase(nameRow(name))}History(first: 200) { nodes ${entry} } }`);
    entries.set(name, toList(toMap(page)['nodes']).map(toMap));
  }
  return { declaration, entries };
}

const identify = ({ kind, id, transaction }: Row) => [kind, id, transaction].map(toText).join();

/** A version keeps each value. If it has none, it shows the default that a required field has got. */
function predictValue(field: Field, formerSpace: Space, formerVersion: Row): Value {
  const formerField = formerSpace.fields.find(({ name }) => [field.name, field.renamed_from].includes(name));
  const formerValue = formerField === undefined ? null : formerVersion[camelCase(formerField.name)];
  return parseValue(field, formerValue ?? (field.is_nullable === true ? null : field.default));
}

/** Returns how many values it has compared. */
export function expectSameHistory(before: History, after: History): number {
  let comparedCount = 0;
  for (const space of after.declaration.spaces) {
    const formerSpace = getSpace(before.declaration, space.name);
    // No rule hides these fields.
    const fields = space.fields.filter(isAdded);
    const entries = new Map(after.entries.get(space.name)?.map((entry) => [identify(entry), entry]));
    for (const former of before.entries.get(space.name) ?? []) {
      const entry = entries.get(identify(former));
      // An update shows no change any more if its only field was erased, or has got a default in place of null.
      if (entry === undefined && former['kind'] === 'UPDATED') continue;

      for (const side of ['before', 'after'].filter((each) => former[each] !== null)) {
        const version = toMap(entry?.[side]);
        expect(version, `${space.name}: ${identify(former)}`).not.toEqual({});
        expect(
          fields.map((field) => [field.name, parseValue(field, version[camelCase(field.name)])]),
        ).toEqual(fields.map((field) => [field.name, predictValue(field, formerSpace, toMap(former[side]))]));
        comparedCount += fields.length;
      }
    }
  }
  return comparedCount;
}
