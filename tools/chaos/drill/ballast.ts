import { type Adjust, sectionOf } from '../../testkit/private-config.js';

/* Rows that only take memory. Linux closes the sockets of a killed process after it has freed that memory. */

const rowsPerMegabyte = 1_000;

/** Lua: adds a megabyte of rows to a space that no gateway serves. */
const addMegabyte = `local space = box.schema.space.create('ballast', {is_sync = box.info.synchro ~= nil, if_not_exists = true})
  space:create_index('id', {if_not_exists = true})
  local text = ('x'):rep(1e6 / ${rowsPerMegabyte})
  local last = (space.index.id:max() or {0})[1]
  box.atomic(function()
    for id = last + 1, last + ${rowsPerMegabyte} do space:insert({id, text}) end
  end)`;

/** Returns the `memtx.memory` of a node with that ballast. */
export const toMemoryBytes = (megabytes: number): number => 2 ** 29 + 1.5e6 * megabytes;

export const withRoomFor =
  (megabytes: number): Adjust =>
  (config) => {
    sectionOf(config, 'memtx')['memory'] = toMemoryBytes(megabytes);
  };

/** `runOnLeader` runs a chunk of Lua. */
export async function addBallast(
  megabytes: number,
  runOnLeader: (chunk: string) => Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  for (let added = 0; added < megabytes && !signal.aborted; added += 1) await runOnLeader(addMegabyte);
}
