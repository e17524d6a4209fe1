/** Queries as the manual prints them, on one line and on many. */
export const typedQueries = [
  '{ employees(first: 1) { nodes { name salary } } }',
  '{\nemployees(\nfirst: 1\n) {\nnodes {\nid\nname\nsalary\n}\n}\n}',
];

/** Removes the indentation, which the editors add by themselves. */
export const removeIndentation = (text: unknown): string => String(text).replaceAll(/^ +/gm, '');
