-- The ids of Tarantool's system spaces, from its src/box/schema_def.h.
local system_spaces = {
    SPACE = 280,
    INDEX = 288,
    CLUSTER = 320,
    TRUNCATE = 330,
}

-- The spaces that hold the schema, the users and their privileges: {id -> name}. `_sequence_data` is no part of the schema.
system_spaces.OF_SCHEMA = {
    [272] = '_schema',
    [276] = '_collation',
    [system_spaces.SPACE] = '_space',
    [284] = '_sequence',
    [system_spaces.INDEX] = '_index',
    [296] = '_func',
    [304] = '_user',
    [312] = '_priv',
    [328] = '_trigger',
    [system_spaces.TRUNCATE] = '_truncate',
    [340] = '_space_sequence',
    [356] = '_fk_constraint',
    [364] = '_ck_constraint',
    [372] = '_func_index',
}

return system_spaces
