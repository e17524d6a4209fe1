# Options of Tarantool that differ in production. `employee-gateway setup` merges them into the config.yaml of the project: maps are
# merged by key, other values replace, and null removes a key. Spaces and access belong only in the project's file.
#
# memtx:
#   memory: 4294967296
# groups:
#   group001:
#     replicasets:
#       replicaset001:
#         instances:
#           instance004: {}
#           instance005: {}
