import { downloadExport, type FileRequest } from '../../api/files.js';
import { findSearchOptions } from '../../api/space-size.js';
import { ApiError } from '../../graphql/response.js';
import { unescapeRowId } from '../../state/address.js';
import { type ConsoleListRequest, buildListVariables } from '../../state/list-request.js';
import {
  type ListVariant,
  listTableSearches,
  listVariants,
  needsSimplerVariant,
} from '../../state/list-variants.js';

/**
 * Downloads all rows of a list, with the list's filter and order. If the cluster refuses the search or the order, a simpler variant
 * is tried, as for the list on the screen.
 */
export async function downloadList(
  list: ConsoleListRequest,
  request: FileRequest,
  onBytes: (bytes: number) => void,
): Promise<Blob> {
  const searchOptions = await findSearchOptions(list.space, list.address.search, request.signal);
  const variants = listTableSearches(list, searchOptions).flatMap((search) => listVariants(list, search));

  let lastRefusal: unknown;
  for (const variant of variants) {
    const parameters = { ...request.parameters, ...buildRowParameters(list, variant) };
    try {
      return await downloadExport({ ...request, parameters }, onBytes);
    } catch (error) {
      const isRefused = error instanceof ApiError && needsSimplerVariant(error, variant);
      if (!isRefused) throw error;
      lastRefusal = error;
    }
  }
  throw lastRefusal;
}

/** Builds the query parameters that select and order the exported rows. */
function buildRowParameters(list: ConsoleListRequest, variant: ListVariant): FileRequest['parameters'] {
  const isSingleRow = list.address.id !== '';
  if (isSingleRow) {
    const id = unescapeRowId(list.address.id);
    return { filter: JSON.stringify({ id: { eq: id } }) };
  }

  const { filter, orderBy } = buildListVariables(list, variant.search, variant);
  return { filter: JSON.stringify(filter), 'order-by': JSON.stringify(orderBy) };
}

/** How long the URL of a saved file stays valid. Safari reads the URL only after `click` has returned. */
const objectUrlLifetimeMs = 60_000;

/** Makes the browser save a file from memory. A direct link to the export endpoint could not send the access token. */
export function saveDownloadedFile(file: Blob, name: string): void {
  const url = URL.createObjectURL(file);
  const link = document.createElement('a');
  link.href = url;
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(url), objectUrlLifetimeMs);
}
