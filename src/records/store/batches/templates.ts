import type { Id } from '../../model/ids.js';
import { createPartialRowParser, type Row } from '../../model/row.js';
import { findField, isDerived, listAllFields, type Space, type SpaceField } from '../../model/space.js';
import { serializeListRequest, buildDerivedKeys } from '../../protocol/reads.js';
import { isBudgeted, type ReadMode } from '../../query/read-mode.js';
import type { Read, ReadKind } from '../../query/read.js';
import { areAlike, findParent } from '../alike-reads.js';
import { buildCountStepRequest, buildPageStepRequest, type ReadStep } from '../read-step.js';

/** The columns that a node sends of each row. */
interface Selection {
  readonly names: readonly string[];
  readonly parseRow: (values: unknown) => Row;
}

/** The request for a read without its keys, which are the ids of rows or of the parents of lists. One request can carry many keys. */
export class ReadTemplate {
  readonly kind: ReadKind;
  /** True if the node only merges the keys of the pages of several shards. */
  readonly isMerge: boolean;
  readonly space: Space;
  /** The serialized template. The keys of templates with the same text can be sent in one request. */
  readonly text: string;
  /** Null for complete rows. */
  readonly selection: Selection | null;
  readonly #parentField: string | null;
  readonly #request: object;

  constructor(read: Read, step: ReadStep) {
    this.kind = read.kind;
    this.isMerge = step.merge !== undefined;
    this.space = read.space;
    this.selection = read.mode.hasDigests ? getDigestedSelection(read) : getSelection(read);
    this.#parentField = findParent(read)?.field.name ?? null;

    const request = read.kind === 'row' ? buildRowsRequest(read, step) : buildListRequest(read, step);
    if (this.selection !== null) request['select'] = this.selection.names;
    this.#request = request;
    this.text = `${this.#parentField} ${serializeListRequest(request)}`;
  }

  /** Builds the read for these keys. A list without a parent ignores its only key. */
  buildRequest(keys: readonly Id[], mark?: string | true): object {
    const request: Record<string, unknown> = mark === undefined ? {} : { mark };
    if (this.kind === 'row') request['ids'] = keys;
    else if (this.#parentField !== null) request['each'] = { field: this.#parentField, values: keys };
    return Object.assign(request, this.#request);
  }
}

function buildRowsRequest(read: Read<'row'>, step: ReadStep): Record<string, unknown> {
  const { space, rule } = read;
  const request: Record<string, unknown> = { kind: 'rows', space: space.name, ...buildDerivedKeys(read) };
  // `access` is the caller's row-level rule, or `true` to tell the node that the gateway evaluates the rule itself.
  if (step.sendsRule) request['access'] = rule;
  else if (space.hasRules) request['access'] = true;
  if (step.buckets !== undefined) request['buckets'] = step.buckets;
  return request;
}

function buildListRequest(read: Read<'page' | 'count' | 'groups'>, step: ReadStep): Record<string, unknown> {
  const request: Record<string, unknown> = { kind: read.kind === 'page' ? 'page' : 'count' };
  Object.assign(
    request,
    read.kind === 'page' ? buildPageStepRequest(read, step) : buildCountStepRequest(read, step),
  );
  if (step.merge !== undefined) request['kind'] = 'merge';
  request['filter'] = findParent(read)?.sharedFilter ?? read.filter;
  if (read.kind === 'page' && read.omitsPosition === true) request['omits_positions'] = true;
  return request;
}

const selections = new WeakMap<readonly SpaceField[], Selection | null>();

function getSelection({ kind, space, fields }: Read): Selection | null {
  if (fields === undefined || kind === 'count' || kind === 'groups') return null;
  const known = selections.get(fields);
  if (known !== undefined) return known;

  const selected = listAllFields(space).filter(({ index }) => fields.some((field) => field.index === index));
  const names = selected.map(({ name }) => name);
  const isComplete = selected.length === space.fields.length && !selected.some(isDerived);
  const selection = isComplete ? null : { names, parseRow: createPartialRowParser(space, selected) };
  selections.set(fields, selection);
  return selection;
}

/** A digest must be that of the values which the commit reads again: protocol/repeated-reads.ts. */
function getDigestedSelection(read: Read): Selection | null {
  const { select: names } = buildDerivedKeys(read);
  if (names === undefined) return null;
  const fields = names.map((name) => findField(name, read.space));
  return { names, parseRow: createPartialRowParser(read.space, fields) };
}

const haveAlikeModes = (a: ReadMode, b: ReadMode): boolean =>
  a === b || (a.hasDigests === b.hasDigests && isBudgeted(a) === isBudgeted(b));

interface CachedTemplate {
  readonly read: Read;
  readonly buckets: ReadStep['buckets'];
  readonly sendsRule: ReadStep['sendsRule'];
  readonly template: ReadTemplate;
}

/** A small cache is enough: the reads of one level of a query arrive together, and rarely need more templates for one space. */
const maxTemplatesPerSpace = 16;

/** Keeps the latest templates of each space, so that a request is built once for all parents. */
export class TemplateCache {
  /** The newest template is first. */
  readonly #bySpace = new Map<Space, CachedTemplate[]>();

  get(read: Read, step: ReadStep): ReadTemplate {
    // A step with its own `after`, `limit` or moment has a request that no other read repeats. A read with a tally (a counter of examined
    // rows) is a part of a join or an offset, and caching it would keep its whole operation in memory.
    const isUnique =
      step.after !== undefined ||
      step.limit !== undefined ||
      step.holdSeconds !== undefined ||
      read.tally !== undefined;
    if (isUnique) return new ReadTemplate(read, step);

    const { buckets, sendsRule } = step;
    const recent = this.#bySpace.get(read.space) ?? [];
    for (const cached of recent) {
      const hasSameStep = cached.buckets === buckets && cached.sendsRule === sendsRule;
      if (hasSameStep && areAlike(cached.read, read) && haveAlikeModes(cached.read.mode, read.mode))
        return cached.template;
    }

    const template = new ReadTemplate(read, step);
    if (recent.length === maxTemplatesPerSpace) recent.pop();
    recent.unshift({ read, buckets, sendsRule, template });
    this.#bySpace.set(read.space, recent);
    return template;
  }
}
