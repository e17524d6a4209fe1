import type { SpaceDescription } from '../../spaces.js';
import { type Address, fromAddress } from '../state/address.js';
import { readOptionsOf, variablesOf } from '../state/list-request.js';
import type { Subscription } from './operations.js';
import { query } from './query.js';
import { changesSubscription, listOperation, type Page, rowOperation } from './records.js';
import { ApiError } from './response.js';

export interface PageRequest {
  /** All that the user may read. */
  readonly spaces: readonly SpaceDescription[];
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly bookmark: string | null;
}

export interface PageRead {
  readonly page: Page;
  /** To the changes since this read: of the listed space, then of the spaces whose labels it shows. */
  readonly subscriptions: readonly Subscription[];
}

/** Reads the rows of an address. Rejects like `query`. */
export async function readPage(request: PageRequest, signal: AbortSignal): Promise<PageRead> {
  const { spaces, space, address, bookmark } = request;
  const read = readOptionsOf(address, bookmark);
  // For a single row, the list only gives the cursors.
  const variables = address.id === '' ? variablesOf(space, address) : { first: 1, filter: {} };
  const result = await readList(space, { ...variables, read }, signal);
  const { page } = result;
  const subscriptions = [
    // Without a cursor, too: the error then says why there is none.
    changesSubscription(space, { after: page.changesCursor, filter: variables.filter }),
    ...spaces.flatMap((target) => {
      const after = result[`related_${target.many}`]?.changesCursor;
      return after == null ? [] : changesSubscription(target, { after });
    }),
  ];
  if (address.id === '') return { page, subscriptions };
  const { row } = await query(rowOperation(space), { id: fromAddress(address.id), read }, signal);
  const nodes = row === null ? [] : [row];
  return { page: { nodes, totalCount: nodes.length, answeredBy: null }, subscriptions };
}

/** A cluster without the role of the gateway can list rows that it cannot count. */
const readList = (space: SpaceDescription, variables: object, signal: AbortSignal) =>
  query(listOperation(space), variables, signal).catch((error: unknown) => {
    if (!(error instanceof ApiError && error.code === 'NOT_AVAILABLE')) throw error;
    return query(listOperation(space, { isCounted: false }), variables, signal);
  });
