import { isSerialId, wordsOf, type FieldDescription, type SpaceDescription } from './spaces.js';

/** An operation that GraphiQL and Playground open in a tab. */
export interface Example {
  readonly name: string;
  readonly query: string;
  readonly variables?: string;
}

/** The operation of a link with `?query=...&variables=...`, if there is one. It is opened, never run. Pure. */
export function linkedExamples(search: string): readonly Example[] {
  const { query = '', variables = '' } = Object.fromEntries(new URLSearchParams(search));
  return query === '' ? [] : [{ name: 'From the link', query, variables }];
}

/** Examples for one of the spaces, if there is any, and for the cluster. Pure. */
export function examplesFor(spaces: readonly SpaceDescription[]): readonly Example[] {
  const space = spaces.find(({ fields }) => fields.some(({ relation }) => relation !== null)) ?? spaces[0];
  return space === undefined
    ? [watchLeader]
    : [
        listRows(space),
        ...(space.can.add ? [addRow(space)] : []),
        liveRows(space),
        watchRows(space),
        watchLeader,
      ];
}

function listRows(space: SpaceDescription): Example {
  const { many, types } = space;
  return {
    name: `List ${wordsOf(many)}`,
    query: `# Reads from the leader. To read from another node, add
# read: { node: "instance002" }
query List${types} {
  ${many}(first: 20) {
    nodes {
${selectionOf(space)}
    }
    totalCount
  }
}
`,
  };
}

function addRow(space: SpaceDescription): Example {
  const { one, type, fields } = space;
  const values = fields.flatMap((field) =>
    field.isRequired ? `      ${field.name}: ${exampleValue(field)}` : [],
  );
  return {
    name: `Add ${/^[aeiou]/.test(one) ? 'an' : 'a'} ${wordsOf(one)}`,
    query: `${fields.some(isSerialId) ? '# The cluster generates the id.\n' : ''}mutation Add${type} {
  add${type}(
    input: {
${values.join('\n')}
    }
  ) {
    ${one} {
${selectionOf(space)}
    }
    bookmark
  }
}
`,
  };
}

function liveRows(space: SpaceDescription): Example {
  const { many, types } = space;
  return {
    name: `Live ${wordsOf(many)}`,
    query: `# Any query can be live. Change a row in the console while this runs.
subscription Live${types} {
  live {
    ${many}(first: 20) {
      totalCount
      nodes {
${selectionOf(space).replaceAll(/^/gm, '  ')}
      }
    }
  }
}
`,
  };
}

function watchRows(space: SpaceDescription): Example {
  const { many, types, changed, changedRow } = space;
  return {
    name: `Watch ${wordsOf(many)}`,
    query: `# Change a row in the console while this runs.
# To resume, pass the last cursor: (after: "...")
subscription Watch${types} {
  ${changed} {
    cursor
    kind
    id
    ${changedRow} {
${selectionOf(space)}
    }
  }
}
`,
  };
}

const selectionOf = ({ fields }: SpaceDescription): string =>
  [{ name: 'id', relation: null }, ...fields.filter(({ name, isReadable }) => isReadable && name !== 'id')]
    .map(({ name, relation }) =>
      relation === null
        ? `      ${name}`
        : `      ${relation.name} {\n        ${relation.label ?? 'id'}\n      }`,
    )
    .join('\n');

/** A literal within the limits of the field. */
function exampleValue({ name, input, example, values, min, max }: FieldDescription): string {
  if (values?.[0] !== undefined) return values[0];
  if (input === 'text') {
    return JSON.stringify(`New ${wordsOf(name)}`.slice(0, max ?? undefined).padEnd(min ?? 0, '.'));
  }
  if (input === 'json') return example ?? '{}';
  if (input === 'boolean') return 'true';
  if (example !== null && input !== 'decimal') return JSON.stringify(example);
  return String(Math.min(Math.max(1000, min ?? 0), max ?? Infinity));
}

const watchLeader: Example = {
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
    leaderlessMs
    at
  }
}
`,
};
