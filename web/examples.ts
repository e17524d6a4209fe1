/*
 * The example operations that the GraphQL editors open on a first visit. They are generated from the description of a space, which
 * supplies its names: `one` (employee), `many` (employees), `type` (Employee) and `types` (Employees).
 */

import { isSerialId, camelCaseToWords, type FieldDescription, type SpaceDescription } from './spaces.js';

/** An operation that GraphiQL and Playground open in a tab. */
export interface Example {
  readonly name: string;
  readonly query: string;
  readonly variables?: string;
}

/** The id of an existing row, by the name of its list query. */
export type RowIds = ReadonlyMap<string, string>;

/** Returns the operation in a link with `?query=...&variables=...`, or an empty list. The editors open it, but never run it. */
export function parseLinkedExamples(search: string): readonly Example[] {
  const { query = '', variables = '' } = Object.fromEntries(new URLSearchParams(search));
  return query === '' ? [] : [{ name: 'From the link', query, variables }];
}

/** Returns examples for one space, preferably a space with a relation, and an example for the cluster. */
export function buildEditorExamples(
  spaces: readonly SpaceDescription[],
  ids: RowIds = new Map(),
): readonly Example[] {
  const space = chooseSpace(spaces);
  if (space === undefined) return [watchLeaderExample];

  const examples = [buildListExample(space)];
  if (space.can.add) examples.push(buildAddExample(space, ids));
  examples.push(buildLiveExample(space), buildWatchExample(space), watchLeaderExample);
  return examples;
}

/** Returns the list queries of the spaces to which the example mutation must refer. */
export function listReferredLists(spaces: readonly SpaceDescription[]): readonly string[] {
  const space = chooseSpace(spaces);
  if (space === undefined || !space.can.add) return [];
  const requiredFields = space.fields.filter((field) => field.isRequired);
  return requiredFields.flatMap(({ relation }) => relation?.many ?? []);
}

const chooseSpace = (spaces: readonly SpaceDescription[]): SpaceDescription | undefined =>
  spaces.find(hasRelation) ?? spaces[0];

const hasRelation = ({ fields }: SpaceDescription): boolean =>
  fields.some(({ relation }) => relation !== null);

function buildListExample(space: SpaceDescription): Example {
  const { many, types } = space;
  return {
    name: `List ${camelCaseToWords(many)}`,
    query: `# Reads from the leader. To read from another node, add
# read: { node: "instance002" }
query List${types} {
  ${many}(first: 20) {
    nodes {
${formatSelection(space)}
    }
    totalCount
  }
}
`,
  };
}

function buildAddExample(space: SpaceDescription, ids: RowIds): Example {
  const { one, type, fields } = space;
  const requiredFields = fields.filter((field) => field.isRequired);
  const inputLines = requiredFields.map((field) => `      ${field.name}: ${formatInputValue(field, ids)}`);
  const article = /^[aeiou]/.test(one) ? 'an' : 'a';
  const idComment = fields.some(isSerialId) ? '# The cluster generates the id.\n' : '';

  return {
    name: `Add ${article} ${camelCaseToWords(one)}`,
    query: `${idComment}mutation Add${type} {
  add${type}(
    input: {
${inputLines.join('\n')}
    }
  ) {
    ${one} {
${formatSelection(space)}
    }
    bookmark
  }
}
`,
  };
}

function buildLiveExample(space: SpaceDescription): Example {
  const { many, types } = space;
  return {
    name: `Live ${camelCaseToWords(many)}`,
    query: `# Any query can be live. Change a row in the console while this runs.
subscription Live${types} {
  live {
    ${many}(first: 20) {
      totalCount
      nodes {
${formatSelection(space, { indent: 8 })}
      }
    }
  }
}
`,
  };
}

function buildWatchExample(space: SpaceDescription): Example {
  const { many, types, changed, changedRow } = space;
  return {
    name: `Watch ${camelCaseToWords(many)}`,
    query: `# Change a row in the console while this runs.
# To resume, pass the last cursor: (after: "...")
subscription Watch${types} {
  ${changed} {
    cursor
    kind
    id
    ${changedRow} {
${formatSelection(space)}
    }
  }
}
`,
  };
}

/** Returns the indented lines that select `id` and all readable fields. A reference selects the label of the row that it refers to. */
function formatSelection({ fields }: SpaceDescription, { indent = 6 } = {}): string {
  const lines = ['id'];
  for (const { name, isReadable, relation } of fields) {
    if (!isReadable || name === 'id') continue;
    if (relation === null) lines.push(name);
    else lines.push(`${relation.name} {`, `  ${relation.label ?? 'id'}`, '}');
  }
  return lines.map((line) => ' '.repeat(indent) + line).join('\n');
}

/** Returns the value of a field in the example mutation. A reference for which no row is known gets a comment. */
function formatInputValue(field: FieldDescription, ids: RowIds): string {
  if (field.relation === null) return buildExampleLiteral(field);

  const { many } = field.relation;
  const id = ids.get(many);
  if (id !== undefined) return JSON.stringify(id);
  return `${buildExampleLiteral(field)} # Fill in an id from ${many}. Add a row there if it has none.`;
}

const preferredExampleNumber = 1000;

/** Returns a GraphQL literal that is valid for the field. `min` and `max` limit the length of a string, or the value of a number. */
function buildExampleLiteral({ name, input, example, values, min, max }: FieldDescription): string {
  const firstEnumValue = values?.[0];
  if (firstEnumValue !== undefined) return firstEnumValue;

  if (input === 'text') {
    const text = `New ${camelCaseToWords(name)}`.slice(0, max ?? undefined);
    return JSON.stringify(text.padEnd(min ?? 0, '.'));
  }
  if (input === 'json') return example ?? '{}';
  if (input === 'boolean') return 'true';
  // The example of a decimal could be outside the limits of this field.
  if (example !== null && input !== 'decimal') return JSON.stringify(example);

  const atLeastMin = Math.max(preferredExampleNumber, min ?? 0);
  return String(Math.min(atLeastMin, max ?? Infinity));
}

const watchLeaderExample: Example = {
  name: 'Watch the leader',
  query: `# Kill the leader while this runs.
subscription WatchLeader {
  leadershipChanged {
    kind
    term
    leader {
      name
    }
    previousLeader {
      name
    }
    cause
    leaderlessMs
    at
  }
}
`,
};
