import type { FastifyInstance } from 'fastify';
import { z } from 'zod';
import { ForbiddenError } from '../../auth/errors.js';
import { collectActionRules, type RowDenials } from '../../records/api/row-denials.js';
import type { RecordContext } from '../../records/context.js';
import { parseId, type Id } from '../../records/model/ids.js';
import { toReadPermission } from '../../records/model/permissions.js';
import { lookUpSpace, type Space } from '../../records/model/space.js';
import { createRowRead } from '../../records/query/read.js';
import { leaderMode } from '../../records/query/read-mode.js';
import {
  admitRequest,
  type FileRouteOptions,
  getFailureStatus,
  reportFailure,
} from '../import-export/file-requests.js';
import { createBadRequestError } from '../operation-request.js';
import { createPageContext } from './page-context.js';

export const denialsPath = '/denials.json';

/** The largest page of a list. */
const maxIds = 200;
const bodySchema = z.strictObject({ space: z.string(), ids: z.array(z.string()).max(maxIds) });

/** Adds the route that tells the console what rules deny in the rows that it shows. The ids can be too long for the URL of a GET. */
export function addDenialsRoute(app: FastifyInstance, options: FileRouteOptions): void {
  app.post(denialsPath, async (request, reply) => {
    admitRequest(request, options);
    const { data: body } = bodySchema.safeParse(request.body);
    if (body === undefined) throw createBadRequestError(`The body needs a space, and at most ${maxIds} ids`);

    const space = lookUpSpace(body.space, options.api.current.spaces);
    if (space === undefined || !request.permissions.has(toReadPermission(space.name)))
      throw new ForbiddenError('The space does not exist, or needs a permission');

    try {
      const ids = body.ids.map((id) => parseId(space, id, 'ids'));
      return await findRowDenials(space, ids, createPageContext(request, reply, options));
    } catch (error) {
      // A client that has disconnected gets no response, and is no failure to log.
      if (reply.raw.destroyed) return reply.hijack();
      const failure = reportFailure(error, request, options.logger);
      return reply.code(getFailureStatus(failure)).send({ errors: [failure] });
    }
  });
}

/** Evaluates the rules on the rows with these ids. Rejects like `Store.read`. */
async function findRowDenials(
  space: Space,
  ids: readonly Id[],
  { spaces, store, identity }: RecordContext,
): Promise<RowDenials> {
  const rules = collectActionRules(space, { spaces, permissions: identity.permissions });
  const checks = [...rules].map(([action, rule]) => ({ action, filter: store.toRuleFilter(space, rule) }));
  const rows = await Promise.all(ids.map((id) => store.read(createRowRead(space, id, leaderMode))));

  const entries = rows
    .filter((row) => row !== null)
    .map(async (row) => {
      const results = await Promise.all(checks.map(async ({ filter }) => store.matches(space, filter, row)));
      const failedChecks = checks.filter((_, index) => !results[index]);
      return [String(row.id), failedChecks.map(({ action }) => action)] as const;
    });
  return Object.fromEntries(await Promise.all(entries));
}
