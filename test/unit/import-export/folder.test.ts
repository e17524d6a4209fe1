import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { deriveFieldNames, deriveSpaceName } from '../../../src/import-export/folder/derived-names.js';
import { findSpaceByTitle } from '../../../src/import-export/folder/matching.js';
import { orderByDependencies } from '../../../src/import-export/folder/order.js';
import { HeaderMatcher } from '../../../src/import-export/read/headers.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { findSpace } from '../../../src/records/model/space.js';

describe('derived names', () => {
  test.each([
    ['InvoiceLine', 'invoice_line'],
    ['order-details', 'order_details'],
    ['01_Größen', 'grossen'],
    ['сотрудники', 'sotrudniki'],
    ['Районы'.normalize('NFD'), 'rayony'],
    ['ЦЕНЫ ЖКХ', 'tseny_zhkkh'],
    ['ШтатныеДолжности', 'shtatnye_dolzhnosti'],
    ['Doses (µg)', 'doses_ug'],
    ['2019', 'table_2019'],
    ['requests', 'table_requests'],
  ])('the file %s gives the space %s', (title, name) => {
    expect(deriveSpaceName(title)).toBe(name);
  });

  test('headers become distinct names of fields', () => {
    const headers = ['customerID', 'Price (€)', 'Price %', '2019', '', 'constructor', "Owner's name"];
    expect(deriveFieldNames(headers).join(' ')).toBe(
      'customer_id price_eur price_percent column_2019 column_5 column_constructor owners_name',
    );
  });

  test('a header in another script keeps its name in any position', () => {
    const names = deriveFieldNames(['ID клиента', 'ID заказа', '名前']);
    expect(names).toEqual(['id_klienta', 'id_zakaza', 'ming_qian']);
    expect(deriveFieldNames(['名前', 'ID заказа', 'ID клиента'])).toEqual(names.toReversed());
  });

  test('any title and any headers can be declared', async () => {
    const text = fc.oneof(
      fc.string({ unit: 'grapheme', maxLength: 80 }),
      fc.stringMatching(/^[aA1_ ]{0,4}$/),
    );
    const property = fc.property(text, fc.array(text, { minLength: 1, maxLength: 12 }), (title, headers) => {
      const fields = deriveFieldNames(headers).map((name) => ({ name, type: 'string' }));
      const space = { singular: 'row', plural: 'rows', fields };
      expect(parseDeclaration({ [deriveSpaceName(title)]: space }).problems).toEqual([]);
    });
    await fc.assert(property, { numRuns: 40 });
  });
});

test('a file finds its space by any spelling, by the singular, and by a former name', () => {
  const fields = [{ name: 'id', type: 'unsigned' }];
  const { spaces } = parseDeclaration({
    order_items: { fields },
    clients: { renamed_from: 'customers', fields },
  });
  const titles = ['Order Items', 'OrderItem', 'customers', 'orders'];
  const names = titles.map((title) => findSpaceByTitle(title, spaces)?.name);
  expect(names).toEqual(['order_items', 'order_items', 'clients', undefined]);
});

test('each import finds the fields that are named after its headers', () => {
  const headers = ['Straße', '2019', '名前'];
  const fields = deriveFieldNames(headers).map((name) => ({ name, type: 'string' }));
  const space = findSpace('rows', parseDeclaration({ rows: { fields } }).spaces);
  const matcher = new HeaderMatcher(space, space.fields);
  expect(headers.map((header) => matcher.find(header))).toEqual(space.fields);
});

test('a file prefers the space with its hash to one with the same transliteration', () => {
  const fields = [{ name: 'id', type: 'string' }];
  const { spaces } = parseDeclaration({ table_055223: { fields }, sotrudniki: { fields } });
  expect(findSpaceByTitle('сотрудники', spaces)?.name).toBe('table_055223');
});

describe('the order of files', () => {
  test('a file that only refers to a cycle waits for it, however cheap it is', () => {
    const dependencies: Record<string, readonly { target: string; cost: number }[]> = {
      customer: [{ target: 'store', cost: 1 }],
      staff: [{ target: 'store', cost: 1000 }],
      store: [{ target: 'staff', cost: 2 }],
    };
    const order = orderByDependencies(Object.keys(dependencies), (name) => dependencies[name] ?? []);
    expect(order).toEqual(['store', 'customer', 'staff']);
  });

  test('no required reference points to a later file if some order allows that', async () => {
    const item = fc.nat({ max: 7 });
    const edges = fc.array(fc.record({ from: item, target: item, isRequired: fc.boolean() }), {
      maxLength: 25,
    });
    const items = fc.shuffledSubarray([0, 1, 2, 3, 4, 5, 6, 7], { minLength: 8 });

    const property = fc.property(items, edges, (shuffled, anyEdges) => {
      // Required references point to lower numbers, so the ascending order satisfies them all.
      const possible = anyEdges.filter(({ from, target, isRequired }) => !isRequired || target <= from);
      const order = orderByDependencies(shuffled, (number) =>
        possible
          .filter(({ from }) => from === number)
          .map(({ target, isRequired }) => ({ target, cost: isRequired ? 1000 : 1 })),
      );

      expect(order.toSorted((a, b) => a - b)).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
      const broken = possible.filter(({ from, target }) => order.indexOf(target) > order.indexOf(from));
      expect(broken.filter(({ isRequired }) => isRequired)).toEqual([]);
    });
    await fc.assert(property, { numRuns: 300 });
  });
});
