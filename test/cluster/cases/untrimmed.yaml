spaces:
  snippets:
    fields:
      - { name: id, type: unsigned }
      - { name: code, type: string, multiline: true, trim: false, max: 6, unique: true }
      - { name: tag, type: string, trim: false, collation: unicode_ci, is_nullable: true, index: true }
      - { name: body, type: text, is_nullable: true }
    rows: [[1, "  a\n", ' X'], [2, a, x], [3, ' a', 'x ']]

cases:
  the ends of a text stay, and count in filters:
    - request: '{ snippet(id: 1) { code tag } }'
      data: { snippet: { code: "  a\n", tag: ' X' } }
    - { list: 'snippets(filter: { code: { eq: "a" } })', ids: [2] }
    - { list: 'snippets(filter: { code: { in: [" a", "a "] } })', ids: [3] }
    - { list: 'snippets(filter: { code: { startsWith: " " }, id: { lt: 4 } })', ids: [1, 3] }
    - { list: 'snippets(filter: { tag: { eq: " x" } })', ids: [1] }

  they count for unique values, expected and the length:
    - request: 'mutation { addSnippet(input: { id: 4, code: "a  " }) { snippet { code } } }'
      data: { addSnippet: { snippet: { code: 'a  ' } } }
    - request: 'mutation { addSnippet(input: { id: 5, code: "a  " }) { bookmark } }'
      errors: [{ code: SNIPPET_EXISTS }]
    - request: 'mutation { updateSnippet(input: { id: 4, code: "b", expected: { code: "a" } }) { bookmark } }'
      errors: [{ code: SNIPPET_CHANGED }]
    - request: 'mutation { updateSnippet(input: { id: 4, code: "   b   " }) { bookmark } }'
      errors: [{ code: BAD_USER_INPUT }]

  a text without a visible character is empty:
    request: 'mutation { addSnippet(input: { id: 7, code: "b7", body: " \n\n" }) { snippet { body } } }'
    data: { addSnippet: { snippet: { body: '' } } }
    except:
      existing: { data: { addSnippet: { snippet: { body: " \n\n" } } } }

  line breaks and letters still have one form:
    request: 'mutation { addSnippet(input: { id: 6, code: "\te\u0301\r\n" }) { snippet { code } } }'
    data: { addSnippet: { snippet: { code: "\t\u00e9\n" } } }
    except:
      existing: { data: { addSnippet: { snippet: { code: "\te\u0301\r\n" } } } }
