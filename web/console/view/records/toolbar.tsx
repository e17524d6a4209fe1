import { camelCaseToWords, listColumns, type SpaceDescription } from '../../../spaces.js';
import type { ListPage } from '../../graphql/records.js';
import { type ConsoleAddress, newList, ungrouped } from '../../state/address.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { Button } from '../button.js';
import { Dropdown } from '../dropdown.js';
import { useFileActions } from '../import-export/file-actions.js';
import { lazy } from '../lazy.js';
import { navigate } from '../navigation.js';
import { getVisibleColumns } from '../table/columns.js';
import { Tabs } from '../tabs.js';
import { RecordFilterForm } from './record-filter.js';

const PlaygroundLink = lazy(async () => (await import('./playground-link.js')).PlaygroundLink);
const ColumnChooser = lazy(async () => (await import('../table/column-chooser.js')).ColumnChooser);
const SortChooser = lazy(async () => (await import('../table/sort-chooser.js')).SortChooser);

interface Props extends ConsoleListRequest {
  /** The loaded page of the list, or null. */
  readonly page: ListPage | null;
  /** Shows the outcome of an action. */
  readonly setStatus: (message: string) => void;
  readonly onReload: () => void;
}

/** The controls above the rows or groups of a space: what is listed on the left, and the actions on the right. */
export function Toolbar({ page, setStatus, onReload, ...list }: Props) {
  const { space, address } = list;
  const isGrouped = address.groups !== '';
  const hasSecondOrder = address.order !== 'ID' && address.thenBy !== '';
  const columns = getVisibleColumns(space, address);
  const fieldCount = listColumns(space).length;
  const fileActions = useFileActions(list, (message) => {
    setStatus(message);
    onReload();
  });

  return (
    <>
      <div class="toolbar">
        <RecordFilterForm {...list} onReload={onReload} />
        {!isGrouped && (
          <Dropdown
            label="Sort"
            kind="sort"
            note={hasSecondOrder ? '2' : undefined}
            deferred={<SortChooser space={space} address={address} />}
          />
        )}
        {!isGrouped && (
          <Dropdown
            label="Columns"
            kind="columns"
            note={columns.length < fieldCount ? `${columns.length}/${fieldCount}` : undefined}
            deferred={<ColumnChooser space={space} columns={columns} />}
          />
        )}
        <div class="toolbar-end">
          <ViewTabs address={address} isGrouped={isGrouped} />
          <Dropdown
            label="More actions"
            kind="more"
            deferred={
              !isGrouped && page !== null && <PlaygroundLink {...list} columns={columns} page={page} />
            }
          >
            <Button kind="menu-item" onPress={onReload}>
              Refresh
            </Button>
            {fileActions.menuItems}
          </Dropdown>
          <AddButton space={space} />
        </div>
      </div>
      {fileActions.dialog}
    </>
  );
}

/** Opens the form for a new row. Renders nothing if the user may not add rows. */
export function AddButton({ space }: { readonly space: SpaceDescription }) {
  if (!space.can.add) return null;
  return (
    <Button kind="primary" onPress={() => navigate({ edit: 'new' })}>
      Add {camelCaseToWords(space.one)}
    </Button>
  );
}

function ViewTabs({ address, isGrouped }: { address: ConsoleAddress; isGrouped: boolean }) {
  const rowsAddress = isGrouped ? { ...address, ...ungrouped } : address;
  // `newList` returns to the first page and lifts a restriction to one row. `*` groups by the default field.
  const groupsAddress = { ...address, ...newList, groups: address.groups || '*' };
  return (
    <Tabs
      label="Show"
      tabs={[
        { name: 'Rows', to: rowsAddress, isCurrent: !isGrouped },
        { name: 'Groups', to: groupsAddress, isCurrent: isGrouped },
      ]}
    />
  );
}
