import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeMessage, findCharset } from '../../../src/http/decode-text.js';

const decodeRequestBody = (bytes: Buffer, contentType: string) =>
  decodeMessage(bytes, findCharset(contentType));

const charsets = ['', 'utf-8', 'us-ascii', 'iso-8859-1', 'utf-16', 'utf-16le', 'shift_jis', 'klingon'];

test('bytes that are not of the character set are refused, never replaced', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), fc.constantFrom(...charsets), (bytes, charset) => {
      const text = decodeRequestBody(Buffer.from(bytes), `application/json; charset=${charset}`);
      const isReplaced = typeof text === 'string' && text.includes('\uFFFD');
      // The character itself can be sent, as any other.
      if (isReplaced)
        expect([Buffer.from(text), Buffer.from(text, 'utf16le')]).toContainEqual(Buffer.from(bytes));
    }),
  );
});

/** Any character. The unit `binary` of the library needs seconds to be made. */
const characters = fc
  .integer({ min: 0, max: 0x10ffff })
  .filter((code) => code < 0xd800 || code > 0xdfff)
  .map((code) => String.fromCodePoint(code));

test('any text in UTF-8 or UTF-16 is decoded', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: characters }), (value) => {
      const text = JSON.stringify(value);
      expect(decodeRequestBody(Buffer.from(text), 'application/json')).toBe(text);
      expect(decodeRequestBody(Buffer.from(text, 'utf16le'), 'application/json; charset=utf-16le')).toBe(
        text,
      );
    }),
  );
});

test('windows-1252 has the euro sign and quotation marks', () => {
  expect(decodeRequestBody(Buffer.from([0x80, 0x93, 0xfc]), 'application/json; charset=windows-1252')).toBe(
    '€“ü',
  );
});
