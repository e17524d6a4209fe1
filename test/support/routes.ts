import type { Operation } from '../../src/extensions/api.js';
import { parseRoute, type Route } from '../../src/extensions/routes/route.js';
import { spaces } from './spaces.js';

/** Validates routes as the loader does with the exports of a file. Throws their problems. */
export function parseRoutes(exported: Readonly<Record<string, Operation>>): readonly Route[] {
  return Object.entries(exported).map(([name, operation]) => {
    const parsed = parseRoute({ ...operation, name, place: 'routes.ts:1' }, { spaces });
    if (Array.isArray(parsed)) throw new Error(parsed.join('\n'));
    return parsed;
  });
}
