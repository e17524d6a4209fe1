import { crc32, deflateRawSync } from 'node:zlib';

/** Builds a ZIP archive. `statedSize` makes the directory lie about the unpacked size of each part. */
export function zipOf(parts: Readonly<Record<string, string | Buffer>>, statedSize?: number): Buffer {
  const bodies: Buffer[] = [];
  const directory: Buffer[] = [];
  let offset = 0;
  for (const [path, text] of Object.entries(parts)) {
    const name = Buffer.from(path);
    const packed = deflateRawSync(text);
    const shared = Buffer.alloc(26);
    shared.writeUInt16LE(8, 4);
    shared.writeUInt32LE(crc32(text), 10);
    shared.writeUInt32LE(packed.length, 14);
    shared.writeUInt32LE(statedSize ?? Buffer.byteLength(text), 18);
    shared.writeUInt16LE(name.length, 22);
    const position = Buffer.alloc(14);
    position.writeUInt32LE(offset, 10);

    const body = Buffer.concat([Buffer.from('PK\x03\x04'), shared, name, packed]);
    bodies.push(body);
    directory.push(Buffer.concat([Buffer.from('PK\x01\x02\0\0'), shared, position, name]));
    offset += body.length;
  }

  const end = Buffer.alloc(22);
  end.write('PK\x05\x06');
  end.writeUInt16LE(directory.length, 10);
  end.writeUInt32LE(Buffer.concat(directory).length, 12);
  end.writeUInt32LE(offset, 16);
  return Buffer.concat([...bodies, ...directory, end]);
}

interface WorkbookOptions {
  /** The style with the index 1 has the first format. */
  readonly formats?: readonly string[];
  /** The XML of each shared string. */
  readonly strings?: readonly string[];
  readonly hidden?: string;
  readonly is1904?: boolean;
  /** The program that has saved the workbook. */
  readonly appName?: string;
}

const relationship = (id: string, type: string, target: string): string =>
  `<Relationship Id="${id}" Type="http://example.com/${type}" Target="${target}"/>`;

/** Returns the parts of a workbook. `sheets` has the XML of the cells of each row, by the name of the sheet. */
export function workbookParts(
  sheets: Readonly<Record<string, readonly string[]>>,
  { formats = [], strings = [], hidden, is1904 = false, appName = 'xl' }: WorkbookOptions = {},
): Record<string, string> {
  const names = Object.keys(sheets);
  const entries = names.map(
    (name, at) => `<sheet name="${name}" r:id="s${at}" state="${name === hidden ? 'hidden' : 'visible'}"/>`,
  );
  const relationships = [
    ...names.map((_, at) => relationship(`s${at}`, 'worksheet', `sheet${at}.xml`)),
    relationship('t', 'styles', 'styles.xml'),
    relationship('u', 'sharedStrings', '/xl/strings.xml'),
  ];
  const codes = formats.map((code, at) => `<numFmt numFmtId="${200 + at}" formatCode='${code}'/>`);
  const styles = formats.map((_, at) => `<xf numFmtId="${200 + at}"/>`);
  const sheetParts = Object.values(sheets).map((rows, at) => [
    `xl/sheet${at}.xml`,
    `<worksheet><sheetData>${rows.map((row) => `<row>${row}</row>`).join('')}</sheetData></worksheet>`,
  ]);
  return {
    '_rels/.rels': `<Relationships>${relationship('w', 'officeDocument', 'xl/workbook.xml')}</Relationships>`,
    'xl/_rels/workbook.xml.rels': `<Relationships>${relationships.join('')}</Relationships>`,
    'xl/workbook.xml': `<workbook><fileVersion appName="${appName}"/><workbookPr date1904="${is1904}"/><sheets>${entries.join('')}</sheets></workbook>`,
    'xl/styles.xml': `<styleSheet><numFmts>${codes.join('')}</numFmts><cellXfs><xf numFmtId="0"/>${styles.join('')}</cellXfs></styleSheet>`,
    'xl/strings.xml': `<sst>${strings.map((string) => `<si>${string}</si>`).join('')}</sst>`,
    ...Object.fromEntries(sheetParts),
  };
}

export const textCells = (...texts: readonly string[]): string =>
  texts.map((text) => `<c t="inlineStr"><is><t>${text}</t></is></c>`).join('');
