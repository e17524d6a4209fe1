# Tarantool 2.6 has no synchronous spaces.
engine: tarantool3

spaces:
  bells:
    sharding_key: [id]
    fields:
      - { name: id, type: unsigned }

cases:
  a page has a changesCursor, unless the space is asynchronous:
    request: '{ bells { changesCursor } }'
    data: { bells: { changesCursor: $cursor } }
    except:
      existing: { data: { bells: { changesCursor: null } } }
