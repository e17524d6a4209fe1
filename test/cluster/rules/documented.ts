import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';

type Spaces = Readonly<Record<string, object>>;

const manual = readFileSync(join(packageRoot, 'docs/row-rules.md'), 'utf8');

/** The declarations in docs/row-rules.md. */
export const [tenants = {}, departments = {}, salaries = {}, articles = {}] = Array.from(
  manual.matchAll(/^```yaml\n(.*?)^```/gms),
  ([, text = '']): Spaces => parse(text),
);

export const withRows = (spaces: Spaces, rows: Readonly<Record<string, readonly unknown[]>>): Spaces =>
  Object.fromEntries(
    Object.entries(spaces).map(([name, space]) => [name, { ...space, rows: rows[name] ?? [] }]),
  );
