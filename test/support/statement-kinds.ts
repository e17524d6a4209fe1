/**
 * Each way in which a program can write to a space, as Lua. The space `notes` has the rows `{id, code, text}` with the ids 1 to 5, and a
 * unique index of `code`. A code is the id of another row, so that a statement which takes the wrong index changes the wrong row.
 */
export const statementKinds = {
  insert: `notes:insert({6, 60, 'new'})`,
  replace: `notes:replace({1, 2, 'new'})`,
  update: `notes:update(1, {{'=', 3, 'new'}})`,
  'upsert of a new row': `notes:upsert({6, 60, 'new'}, {{'=', 3, 'other'}})`,
  'upsert of a stored row': `notes:upsert({1, 2, 'other'}, {{'=', 3, 'new'}})`,
  delete: 'notes:delete(1)',
  'update by a secondary index': `by_code:update(2, {{'=', 3, 'new'}})`,
  'delete by a secondary index': 'by_code:delete(2)',
  'update and delete that find no row': `notes:update(9, {{'=', 3, 'new'}}) notes:delete(9)`,
  'update and delete by a secondary index that find no row': `by_code:update(1, {{'=', 3, 'new'}}) by_code:delete(1)`,
  'a statement that a trigger skips': `
    local skip = notes:before_replace(function(previous) return previous end)
    notes:update(1, {{'=', 3, 'new'}})
    notes:before_replace(nil, skip)`,
  'a statement that is rolled back to a savepoint': `
    box.begin()
    notes:update(1, {{'=', 3, 'new'}})
    local savepoint = box.savepoint()
    notes:delete(2)
    box.rollback_to_savepoint(savepoint)
    box.commit()`,
  SQL: `
    assert(box.execute([[INSERT INTO "notes" VALUES (6, 60, 'new')]]))
    assert(box.execute([[REPLACE INTO "notes" VALUES (1, 2, 'new')]]))
    assert(box.execute([[UPDATE "notes" SET "text" = 'new' WHERE "id" = 2]]))
    assert(box.execute([[DELETE FROM "notes" WHERE "code" = 4]]))`,
  'SQL that deletes all rows': `assert(box.execute([[DELETE FROM "notes"]]))`,
};

/** These remove rows without a statement for each. */
export const bulkRemovals = {
  truncate: 'notes:truncate()',
  'TRUNCATE of SQL': `assert(box.execute([[TRUNCATE TABLE "notes"]]))`,
};

/** Only memtx has these, from Tarantool 3.9 on. */
export const rangeDeletions = {
  'delete_range of a space': 'notes:delete_range({2}, {4})',
  'delete_range of an index': 'notes.index[0]:delete_range({2}, {})',
};

/** Defines the variables that the statements use. */
export const declareNotes = `
  local notes = box.space.notes
  local by_code
  for _, index in pairs(notes.index) do
    if #index.parts == 1 and index.parts[1].fieldno == 2 then by_code = index end
  end`;

export const fillNotes = `
  for _, row in ipairs(notes:select()) do notes:delete(row[1]) end
  for id = 1, 5 do notes:insert({id, id + 1, 'old'}) end`;
