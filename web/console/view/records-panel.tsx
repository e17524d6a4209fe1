import { titleOf, wordsOf, type SpaceDescription } from '../../spaces.js';
import { formatCount } from '../state/format.js';
import type { FilterText } from '../state/list-request.js';
import type { LiveState } from '../state/live-state.js';
import { Button } from './button.js';
import { Choice } from './choice.js';
import { EditingDialog, useEditing } from './record-editing.js';
import { RecordList } from './record-list.js';
import { useRecordList } from './use-record-list.js';

interface Props {
  /** At least one. */
  readonly spaces: readonly [SpaceDescription, ...SpaceDescription[]];
  readonly live: LiveState;
}

/** The rows of one space at a time. */
export function RecordsPanel({ spaces, live }: Props) {
  const list = useRecordList(spaces[0], live);
  const editing = useEditing(list);
  const { space } = list.request;
  const { page } = list.records;

  function show(many: string, filter: FilterText): void {
    list.show(spaces.find((each) => each.many === many) ?? space, filter);
    editing.clearSuccess();
  }

  return (
    <section class="panel data" id="records" aria-labelledby="records-title">
      {spaces.length > 1 && (
        <fieldset class="source spaces">
          <legend>Show</legend>
          <div class="choices">
            {spaces.map(({ many }) => (
              <Choice
                key={many}
                name="space"
                label={titleOf(many)}
                chosen={many === space.many}
                onChoose={() => show(many, {})}
              />
            ))}
          </div>
        </fieldset>
      )}
      <div class="title-row">
        <h2 id="records-title" tabIndex={-1}>
          {titleOf(space.many)}
        </h2>
        <span class="muted count" data-testid="count">
          {page !== null && countOf(space, page.total)}
        </span>
        <p class="muted success" role="status">
          {editing.success}
        </p>
        <Button kind="primary" onPress={() => editing.openDialog({ kind: 'add' })}>
          Add {wordsOf(space.one)}
        </Button>
      </div>
      <RecordList list={list} editing={editing} live={live} onShow={show} />
      <EditingDialog editing={editing} space={space} live={live} />
    </section>
  );
}

const countOf = ({ one, many }: SpaceDescription, count: number): string =>
  `${formatCount(count)} ${wordsOf(count === 1 ? one : many)}`;
