import type { Id } from '../../../src/records/model/ids.js';
import { intersectFilters, type RowFilter } from '../../../src/records/query/filter.js';
import type { Reply } from '../../../src/tarantool/reply.js';
import type { CountRequest, FakeRecords, PageRequest, Row, Value } from './fake-records.js';

/* The batches of the operation `read`, answered by the single reads of `FakeRecords`. */

interface AnyRead {
  readonly space: string;
  readonly access?: true | RowFilter;
  readonly select?: readonly string[];
  readonly each?: { readonly field: string; readonly values: readonly Value[] };
}

type RowsRead = AnyRead & { readonly kind: 'rows'; readonly ids: readonly Id[] };
type ListRead = AnyRead &
  (({ readonly kind: 'page' } & PageRequest) | ({ readonly kind: 'count' } & CountRequest));
export type BatchRead = RowsRead | ListRead;

/** Answers the reads up to the first list that stops early. */
export function answerBatch(records: FakeRecords, reads: readonly BatchRead[]): Reply {
  if (reads.length > 200) throw new Error('At most 200 reads per call');
  const answers: object[] = [];
  for (const read of reads) {
    if ('budget' in read && 'each' in read) throw new Error('A budget is for one list');
    const keys = read.kind === 'rows' ? read.ids : (read.each?.values ?? []);
    if (keys.length > 500) throw new Error('At most 500 keys per read');
    const answer = read.kind === 'rows' ? answerRows(records, read) : answerLists(records, read);
    answers.push({ ...answer, bytes: JSON.stringify(answer.results).length });
    if ('scanned_to' in answer) break;
  }
  const positions = Object.fromEntries(reads.map(({ space }) => [space, records.space(space).log.position]));
  return { status: 'ok', answers, positions };
}

const getRule = ({ access = true }: BatchRead): RowFilter => (access === true ? {} : access);

const selectValues = (records: FakeRecords, { space, select }: BatchRead, row: Row): Row =>
  select?.map((name) => row[records.space(space).fieldOf(name).index] ?? null) ?? row;

function answerRows(records: FakeRecords, read: RowsRead) {
  const { space, ids } = read;
  const results = ids.map((id) => {
    const row = records.findRow(space, id);
    const isVisible = row !== null && records.matches(space, row, getRule(read));
    return isVisible ? selectValues(records, read, row) : null;
  });
  return { results };
}

function readList(records: FakeRecords, read: ListRead) {
  if (read.kind === 'count') return records.count(read);
  const { result, scannedTo } = records.readPage(read);
  return { result: result.map((row) => selectValues(records, read, row)), scannedTo };
}

function answerLists(records: FakeRecords, read: ListRead) {
  const { each, filter } = read;
  const parentFilters = each?.values.map((eq) => ({ [each.field]: { eq } })) ?? [{}];
  const results: unknown[] = [];
  for (const parentFilter of parentFilters) {
    const list = { ...read, filter: intersectFilters([filter, parentFilter, getRule(read)]) };
    const { result, scannedTo } = readList(records, list);
    results.push(result);
    if (scannedTo !== null) return { results, scanned_to: scannedTo };
  }
  return { results };
}
