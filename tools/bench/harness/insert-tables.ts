import type { BenchCluster } from './bench-cluster.js';

/** Each row has its values in the declared order. The name of a field with a time ends in `_at`. */
interface Table {
  readonly name: string;
  readonly rows: Iterable<object>;
}

/** Large transactions slow down later counts. */
const rowsPerTransaction = 500;
const rowsPerCall = 5_000;

/** Bypasses the change log, which no benchmark needs for its first rows. Tarantool 2.6 stores a time as a string with nanoseconds. */
const insertRows = `local name, json = ...
  local space, rows = box.space[name], require('json').decode(json)
  for column, field in ipairs(space:format()) do
    if field.name:endswith('_at') then
      for _, row in ipairs(rows) do
        if field.type == 'datetime' then
          local datetime = require('datetime')
          row[column] = datetime.new({timestamp = datetime.parse(row[column]).epoch})
        else
          row[column] = row[column]:gsub('Z', '000000Z')
        end
      end
    end
  end
  for first = 1, #rows, ${rowsPerTransaction} do
    box.begin()
    require('records.catalog.triggers').skip_transaction()
    for at = first, math.min(#rows, first + ${rowsPerTransaction} - 1) do space:insert(rows[at]) end
    box.commit()
  end`;

export async function insertTables(
  cluster: BenchCluster,
  tables: readonly Table[],
  signal: AbortSignal,
): Promise<void> {
  for (const { name, rows } of tables) {
    const tuples: unknown[] = [];
    const flush = () => cluster.evaluate(insertRows, name, JSON.stringify(tuples.splice(0)));
    for (const row of rows) {
      signal.throwIfAborted();
      tuples.push(Object.values(row));
      if (tuples.length === rowsPerCall) await flush();
    }
    await flush();
  }
}
