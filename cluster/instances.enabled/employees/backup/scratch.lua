-- Loads the data files in the working directory, for a script that works on a scratch copy of a backup or an archive.
local json = require('json')
local word_indexes = require('records.catalog.word_indexes')

local scratch = {}

-- High enough for any stored row. The real limit was enforced by the nodes when they wrote the rows.
scratch.MAX_TUPLE_BYTES = 2 ^ 30
local LOG_LEVEL_ERROR = 2

---@param memory integer The limit for the rows of memtx, in bytes.
function scratch.load(memory)
    box.cfg({
        memtx_memory = memory,
        memtx_max_tuple_size = scratch.MAX_TUPLE_BYTES,
        vinyl_max_tuple_size = scratch.MAX_TUPLE_BYTES,
        replication_synchro_quorum = 1,
        checkpoint_interval = 0,
        feedback_enabled = false,
        log_level = LOG_LEVEL_ERROR,
    })
end

-- Promotes this process, which begins a new term. The full-text indexes count as valid only in the term that `_schema` records for
-- them. If they were valid before the promotion, the new term is recorded, so that they need not be built again.
function scratch.become_writable()
    local are_word_indexes_valid = word_indexes.stored_term() == box.info.synchro.queue.term
    box.ctl.promote()
    if are_word_indexes_valid then
        box.space._schema:replace({word_indexes.TERM, box.info.synchro.queue.term})
    end
end

-- Calls `main` with the JSON of the standard input, prints its result as one line of JSON, and exits. After an error, exits with 1.
---@param main fun(request: table): table
function scratch.run_script(main)
    local ok, result = pcall(main, json.decode(io.read('*a')))
    if not ok then
        io.stderr:write(tostring(result))
        os.exit(1)
    end
    io.stdout:write(json.encode(result), '\n')
    io.stdout:flush()
    os.exit(0)
end

return scratch
