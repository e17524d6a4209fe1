import { readFileSync } from 'node:fs';
import * as api from '../../src/extensions/api.js';
import { packageRoot } from '../../src/base/package-root.js';

const source = readFileSync(`${packageRoot}src/extensions/api.ts`, 'utf8');
const typeLists = source.match(/(?<=^export type \{)[^}]+/gm) ?? [];

/** The values and types that a project can import. */
export const exportedNames = [
  ...Object.keys(api),
  ...Object.keys(api.t).map((name) => `t.${name}`),
  ...typeLists.flatMap((list) => list.match(/\w+/g) ?? []),
].toSorted();
