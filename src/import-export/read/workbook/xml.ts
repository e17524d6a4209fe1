import { setImmediate } from 'node:timers/promises';
import { Parser } from 'saxen';
import { maxRowLength } from '../row-file.js';
import { createDamagedError } from './archive.js';

export type Attributes = Readonly<Record<string, string>>;

/** Receives the events of an XML document. Names come without their namespace prefix. Texts and attributes are not yet decoded. */
export interface XmlListener {
  onOpen(name: string, getAttributes: () => Attributes): void;
  onClose?(name: string): void;
  onText?(text: string): void;
}

const removePrefix = (name: string): string => name.slice(name.indexOf(':') + 1);

/** Parses streamed XML, and yields after each chunk, so that the caller can take what its listener has collected. @throws UnreadableFileError */
export async function* parseXml(chunks: AsyncIterable<string>, listener: XmlListener): AsyncGenerator<void> {
  let lengthSinceTag = 0;
  const parser = new Parser();
  parser.on('openTag', (name, getAttributes) => {
    lengthSinceTag = 0;
    listener.onOpen(removePrefix(name), getAttributes);
  });
  parser.on('closeTag', (name) => listener.onClose?.(removePrefix(name)));
  parser.on('text', (text) => listener.onText?.(text));
  parser.on('cdata', (text) => listener.onText?.(text.replaceAll('&', '&amp;')));
  parser.on('error', (error) => {
    throw createDamagedError(error);
  });

  for await (const chunk of chunks) {
    lengthSinceTag += chunk.length;
    if (lengthSinceTag > maxRowLength)
      throw createDamagedError(`a text of more than ${maxRowLength} characters`);
    parser.write(chunk);
    yield;
    // Chunks that are unpacked already would follow each other without an iteration of the event loop.
    await setImmediate();
  }
  parser.end();
  yield;
}

/** Resolves when the listener has received the whole document. */
export async function readXml(chunks: AsyncIterable<string>, listener: XmlListener): Promise<void> {
  for await (const _ of parseXml(chunks, listener)) {
    // The listener keeps what it needs.
  }
}

const namedEntities: Attributes = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };
const entity = /&(?:(amp|lt|gt|quot|apos)|#(\d{1,7}|x[\da-fA-F]{1,6}));/g;
const maxCodePoint = 0x10ffff;

/** Decodes the text of an element or of an attribute. XML reads each literal line break as LF. */
export function decodeXml(text: string): string {
  if (!/[&\r]/.test(text)) return text;
  return text.replaceAll(/\r\n?/g, '\n').replaceAll(entity, (match, name?: string, number?: string) => {
    if (name !== undefined) return namedEntities[name] ?? match;
    // The leading zero turns `x41` into the literal `0x41`.
    const codePoint = Number(`0${number}`);
    return codePoint > maxCodePoint ? match : String.fromCodePoint(codePoint);
  });
}

/** Collects the text of a string in a workbook, which can have several runs with different fonts. */
export class StringCollector {
  #text = '';
  #isInText = false;
  /** A phonetic run tells how Japanese text is pronounced, and is no part of the string. */
  #isInPhoneticRun = false;

  onOpen(name: string): void {
    if (name === 'rPh') this.#isInPhoneticRun = true;
    else if (name === 't' || name === 'v') this.#isInText = !this.#isInPhoneticRun;
  }

  onClose(name: string): void {
    this.#isInText = false;
    if (name === 'rPh') this.#isInPhoneticRun = false;
  }

  onText(text: string): void {
    if (this.#isInText) this.#text += text;
  }

  /** Returns the decoded string, and begins a new string. A workbook writes `_x000D_` for a character that XML cannot hold. */
  take(): string {
    const text = decodeXml(this.#text);
    this.#text = '';
    if (!text.includes('_x')) return text;
    return text.replaceAll(/_x([\da-fA-F]{4})_/g, (_, code: string) =>
      String.fromCharCode(parseInt(code, 16)),
    );
  }
}
