import { camelCaseToWords } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import type { TreePlace } from '../../graphql/row-queries.js';
import { buildSpaceAddress, formatConsoleAddress } from '../../state/address.js';
import { ancestorPath, buildReferenceCondition } from '../../state/conditions.js';
import { formatCount } from '../../state/format.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { buildTreePath } from '../../state/tree-path.js';
import { formatRowName } from '../../state/values.js';
import { buildRelatedRowLink } from './row-value.js';

interface Props extends ConsoleListRequest {
  readonly row: ApiRow;
  readonly place: TreePlace;
}

/** Shows the path from the root of a tree to a row, and a link to all rows below that row. */
export function PlaceInTree({ space, address, row, place }: Props) {
  if (space.treeField === undefined) return null;
  const path = buildTreePath(row, place.ancestors.nodes, space.treeField);
  const count = place.descendants?.totalCount;
  if (path.length === 0 && count === 0) return null;

  const filter = [buildReferenceCondition(ancestorPath, space, row)];
  const descendantsLink = formatConsoleAddress({ ...buildSpaceAddress(address, space.many), filter });
  const amount = count === undefined ? 'All' : formatCount(count);
  return (
    <nav class="tree-path" aria-label="Place in the tree">
      <ol>
        {path.map((step, position) => (
          <li key={position}>
            {step === 'gap' ? (
              <span class="muted" title="Rows that are not shown">
                …
              </span>
            ) : (
              <a href={buildRelatedRowLink(address, space.many, step.id)}>{formatRowName(space, step)}</a>
            )}
          </li>
        ))}
        <li aria-current="page">{formatRowName(space, row)}</li>
        {count !== 0 && (
          <li>
            <a href={descendantsLink}>
              {amount} {camelCaseToWords(count === 1 ? space.one : space.many)} below
            </a>
          </li>
        )}
      </ol>
    </nav>
  );
}
