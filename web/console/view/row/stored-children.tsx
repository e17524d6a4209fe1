import { useEffect, useRef, useState } from 'preact/hooks';
import { camelCaseToTitle, camelCaseToWords } from '../../../spaces.js';
import { readChildren } from '../../api/read-children.js';
import { type ApiRow, getCellValue } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import type { ChildList } from '../../graphql/row-queries.js';
import { canChangeValue } from '../../state/allowed-values.js';
import {
  type ChildChange,
  type LoadedChildren,
  selectShownChildren,
  withChildChange,
} from '../../state/child-changes.js';
import {
  buildStoredChildForm,
  type FamilyForm,
  getChildName,
  canChangeChildren,
} from '../../state/child-forms.js';
import { isDenied } from '../../state/denials.js';
import { formatCount } from '../../state/format.js';
import { describeError } from '../../state/messages.js';
import type { FormProblems } from '../../state/record-form.js';
import { formatFieldTitle, formatRowName, formatValue } from '../../state/values.js';
import { Button } from '../button.js';
import { useDenials } from '../use-denials.js';
import { ChildPicker } from './child-picker.js';
import { FormFields } from './form-fields.js';

interface Props {
  readonly family: FamilyForm;
  readonly list: ChildList;
  readonly problems: FormProblems;
  /** A counter whose change reads the children again. */
  readonly revision: number;
  /** Called with all changes of the list. */
  readonly onChange: (changes: readonly ChildChange[]) => void;
}

/** The number of children that are shown at first, and that "Show more" adds. Each keystroke renders all of their inputs. */
const childrenPerStep = 20;

/** True if the form shows the stored children of a list. The parts of a row are always shown, and other children on request. */
export const isListOpen = ({ changes }: FamilyForm, list: ChildList): boolean =>
  canChangeChildren(list) && (list.isOwned || Object.hasOwn(changes, list.name));

/** The stored children of one relation in the form of their parent, where the user can change, move and delete them. */
export function StoredChildren(props: Props) {
  const { family, list, onChange } = props;
  const isOpen = isListOpen(family, list);
  const fieldset = useRef<HTMLFieldSetElement>(null);

  // The button that asks for the list is gone once the list is open, so the list takes the focus. An effect runs after the dialog has opened.
  useEffect(() => {
    const wasRequested = family.changes[list.name]?.length === 0;
    if (wasRequested) fieldset.current?.focus();
  }, [isOpen]);

  function revealIfFocused(): void {
    if (document.activeElement === fieldset.current) fieldset.current?.scrollIntoView();
  }

  if (!canChangeChildren(list)) return null;
  return (
    <fieldset ref={fieldset} class="stored-children" tabIndex={-1}>
      <legend>{camelCaseToTitle(list.name)}</legend>
      {isOpen ? (
        <OpenList {...props} onLoad={revealIfFocused} />
      ) : (
        <Button kind="small" onPress={() => onChange([])}>
          Show {camelCaseToWords(list.name)}
        </Button>
      )}
    </fieldset>
  );
}

function OpenList(props: Props & { readonly onLoad: () => void }) {
  const { family, list, onChange, onLoad } = props;
  const { loaded, error, retry } = useLoadedChildren(props);
  useEffect(onLoad, [loaded]);
  const [search, setSearch] = useState('');
  const [limit, setLimit] = useState(childrenPerStep);

  const rows = loaded?.rows ?? [];
  const changes = family.changes[list.name] ?? [];
  const { shown, hiddenCount } = selectShownChildren(list.space, { rows, changes, search, limit });
  const shownIds = new Set(shown.map(({ row }) => row.id));
  const shownRows = rows.filter(({ id }) => shownIds.has(id));
  const withDenials = useDenials(list.space, shownRows);
  const noun = camelCaseToWords(list.name);

  function putIn(row: ApiRow): void {
    onChange(withChildChange(changes, { row, edits: {}, isRemoved: false, move: 'in' }));
  }

  return (
    <>
      {rows.length > childrenPerStep && (
        <input
          type="search"
          aria-label={`Find ${noun}`}
          placeholder={`Find among ${formatCount(rows.length)} ${noun}`}
          value={search}
          onInput={({ currentTarget }) => setSearch(currentTarget.value)}
          // Enter would save the form.
          onKeyDown={(event) => event.key === 'Enter' && event.preventDefault()}
        />
      )}
      {shown.map((change) => (
        <StoredChild
          key={change.row.id}
          {...props}
          change={{ ...change, row: withDenials(change.row) }}
          onEdit={(next) => onChange(withChildChange(changes, next))}
        />
      ))}
      {error !== null && (
        <p class="problem">
          {describeError(error)}{' '}
          <Button kind="small" onPress={retry}>
            Load again
          </Button>
        </p>
      )}
      {loaded === null && error === null && <p class="field-note">Loading…</p>}
      {loaded !== null && shown.length === 0 && <p class="field-note">No {noun}.</p>}
      {hiddenCount > 0 && (
        <Button kind="small" onPress={() => setLimit(limit + childrenPerStep)}>
          Show more ({formatCount(hiddenCount)} left)
        </Button>
      )}
      {loaded?.isComplete === false && (
        <p class="field-note">
          The form has the first {formatCount(rows.length)} {noun}. Change the others in their table.
        </p>
      )}
      {list.can.putIn && <ChildPicker family={family} list={list} onChoose={putIn} />}
    </>
  );
}

interface StoredChildProps extends Props {
  readonly change: ChildChange;
  readonly onEdit: (change: ChildChange) => void;
}

function StoredChild({ family, list, problems, change, onEdit }: StoredChildProps) {
  const { row, isRemoved, move, conflict } = change;
  const child = buildStoredChildForm(family, list, change);
  const problem = problems[getChildName(child)];
  const name = `${camelCaseToWords(list.space.one)} ${row.id}`;
  const removedDependents = list.space.dependents.removed.map(camelCaseToWords).join(', ');

  return (
    <div
      class={isRemoved ? 'stored-child removed' : 'stored-child'}
      role="group"
      aria-label={`Stored ${name}`}
    >
      <FormFields
        {...child}
        problems={problems}
        shows={list.can.update && !isRemoved ? 'all' : 'values'}
        onEdit={(edits) => onEdit({ ...change, edits })}
      />
      <div class="child-actions">
        {listChildActions(list, change).map(({ label, result }, index) => (
          <Button
            key={index}
            kind={result.isRemoved ? 'small danger' : 'small'}
            onPress={() => onEdit(result)}
          >
            {label}
            <span class="visually-hidden"> stored {name}</span>
          </Button>
        ))}
      </div>
      {move !== undefined && <p class="child-warning">{describeMove(list, change)}</p>}
      {isRemoved && removedDependents !== '' && (
        <p class="child-warning">Saving also deletes the related {removedDependents}.</p>
      )}
      {conflict !== undefined && <p class="child-warning">{conflict}</p>}
      {problem !== undefined && (
        <p class="field-problem" role="alert">
          {problem}
        </p>
      )}
    </div>
  );
}

interface ChildAction {
  readonly label: string;
  readonly result: ChildChange;
}

function listChildActions(
  { can, isOwned, reference }: ChildList,
  change: ChildChange,
): readonly ChildAction[] {
  const kept = { ...change, isRemoved: false, move: undefined };
  if (change.move === 'in') return [{ label: 'Leave out', result: { ...kept, edits: {} } }];
  if (change.move === 'out' || change.isRemoved) return [{ label: 'Keep', result: kept }];

  const actions: ChildAction[] = [];
  if (can.takeOut && canChangeValue(reference, change.row))
    actions.push({ label: 'Take out', result: { ...change, move: 'out' } });
  // For a row that can exist without this parent, "Remove" would read as "remove from the list".
  const label = isOwned && !can.takeOut ? 'Remove' : 'Delete';
  if (can.remove && !isDenied(change.row, 'remove'))
    actions.push({ label, result: { ...change, isRemoved: true } });
  return actions;
}

function describeMove({ space, reference }: ChildList, { row, move }: ChildChange): string {
  const name = formatRowName(space, row);
  const parentNoun = formatFieldTitle(reference).toLowerCase();
  if (move === 'out')
    return `Saving takes ${name} out. The ${camelCaseToWords(space.one)} stays, with no ${parentNoun}.`;
  if (getCellValue(row, reference) === null) return `Saving puts ${name} in.`;
  return `Saving moves ${name} here from ${formatValue(row, reference)}.`;
}

/** Reads the children once. They do not follow live changes, because `expected` must have the values that the user has seen. */
function useLoadedChildren({ family: { space, form }, list, revision }: Props) {
  const [result, setResult] = useState<LoadedChildren | ApiError | null>(null);
  const [attempt, setAttempt] = useState(0);
  const parentId = form.row?.id ?? '';

  useEffect(() => {
    const controller = new AbortController();
    readChildren({ space, parentId, list }, controller.signal).then(setResult, (reason: unknown) => {
      // An aborted request rejects with another kind of error, which is ignored.
      if (reason instanceof ApiError) setResult(reason);
    });
    return () => controller.abort();
  }, [space, revision, attempt]);

  return {
    loaded: result instanceof ApiError ? null : result,
    error: result instanceof ApiError ? result : null,
    retry: () => setAttempt(attempt + 1),
  };
}
