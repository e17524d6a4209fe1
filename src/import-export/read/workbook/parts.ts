import { posix } from 'node:path';
import { createUnreadableError } from '../row-file.js';
import { createDamagedError, type Archive } from './archive.js';
import {
  findBuiltInFormatCode,
  generalFormat,
  parseNumberFormat,
  type DateSystem,
  type NumberFormat,
} from './number-formats.js';
import { decodeXml, readXml, StringCollector } from './xml.js';

/* Reads the parts of a workbook that its sheets share: the list of sheets, the strings and the formats. */

export interface SheetEntry {
  readonly name: string;
  readonly path: string;
  readonly isVisible: boolean;
}

export interface WorkbookIndex {
  readonly sheets: readonly SheetEntry[];
  readonly dateSystem: DateSystem;
  /** False if the file names neither its date system nor a spreadsheet whose system is known. */
  readonly isDateSystemKnown: boolean;
  /** True if the program that wrote the file has left its formulas to the spreadsheet that opens it. */
  readonly needsCalculation: boolean;
  readonly stringsPath: string | undefined;
  readonly stylesPath: string | undefined;
}

interface Relationship {
  readonly id: string;
  /** The last segment of the type's URL, such as `worksheet`. */
  readonly type: string;
  readonly path: string;
}

/** Bounds the memory for the sheets, relationships and styles of a workbook. Excel allows 65,490 styles. */
const maxListLength = 100_000;

function append<Item>(list: Item[], item: Item): void {
  if (list.length === maxListLength) throw createDamagedError(`more than ${maxListLength} sheets or styles`);
  list.push(item);
}

/** Resolves to the parts that a part refers to. The empty path stands for the archive itself. */
async function readRelationships(archive: Archive, partPath: string): Promise<readonly Relationship[]> {
  const { dir, base } = posix.parse(partPath);
  const relationships: Relationship[] = [];
  await readXml(archive.readText(posix.join(dir, '_rels', `${base}.rels`)), {
    onOpen(name, getAttributes) {
      if (name !== 'Relationship') return;
      const { Id: id = '', Type: type = '', Target: target = '' } = getAttributes();
      const path = posix.resolve('/', dir, decodeXml(target)).slice(1);
      append(relationships, { id, type: posix.basename(type), path });
    },
  });
  return relationships;
}

const saveAsXlsx = 'save it as .xlsx or as "CSV UTF-8"';

const createWrongKindError = (description: string) =>
  createUnreadableError(null, `The file is ${description}`);

/** Resolves to the path of the part that lists the sheets. Rejects with UnreadableFileError if the archive is something else. */
async function findWorkbookPath(archive: Archive): Promise<string> {
  if (archive.has('content.xml')) throw createWrongKindError(`an OpenDocument file (.ods): ${saveAsXlsx}`);
  if (archive.has('Index/Document.iwa'))
    throw createWrongKindError('a Numbers document: export it to Excel or to CSV');
  if (archive.has('xl/workbook.bin'))
    throw createWrongKindError(`a binary Excel workbook (.xlsb): ${saveAsXlsx}`);
  if (!archive.has('_rels/.rels'))
    throw createWrongKindError('a ZIP archive, and no workbook: unpack it first');

  const relationships = await readRelationships(archive, '');
  const path = relationships.find(({ type }) => type === 'officeDocument')?.path;
  if (path === undefined || /^(word|ppt)\//.test(path))
    throw createWrongKindError('a document, and no workbook');
  return path;
}

const dateSystemsByProgram = new Map<string, DateSystem>(Object.entries({ xl: 1900, Calc: 1899 } as const));

/** Rejects with UnreadableFileError. */
export async function readWorkbookIndex(archive: Archive): Promise<WorkbookIndex> {
  const workbookPath = await findWorkbookPath(archive);
  const relationships = await readRelationships(archive, workbookPath);
  const worksheets = relationships.filter(({ type }) => type === 'worksheet');
  const pathsById = new Map(worksheets.map(({ id, path }) => [id, path]));

  const sheets: SheetEntry[] = [];
  let dateSystem: DateSystem | undefined;
  let needsCalculation = false;
  await readXml(archive.readText(workbookPath), {
    onOpen(name, getAttributes) {
      if (name === 'fileVersion') dateSystem ??= dateSystemsByProgram.get(getAttributes()['appName'] ?? '');
      if (name === 'workbookPr' && /^(1|true)$/.test(getAttributes()['date1904'] ?? '')) dateSystem = 1904;
      if (name === 'calcPr') needsCalculation = /^(1|true)$/.test(getAttributes()['fullCalcOnLoad'] ?? '');
      if (name !== 'sheet') return;

      const { name: sheetName = '', state = 'visible', ...others } = getAttributes();
      const [, id = ''] = Object.entries(others).find(([key]) => key.endsWith(':id')) ?? [];
      // A sheet that is only a chart is no worksheet.
      const path = pathsById.get(id);
      if (path !== undefined)
        append(sheets, { name: decodeXml(sheetName), path, isVisible: state === 'visible' });
    },
  });

  const findPath = (wanted: string) =>
    relationships.find(({ type, path }) => type === wanted && archive.has(path))?.path;
  const paths = { stringsPath: findPath('sharedStrings'), stylesPath: findPath('styles') };
  const isDateSystemKnown = dateSystem !== undefined;
  return { sheets, dateSystem: dateSystem ?? 1900, isDateSystemKnown, needsCalculation, ...paths };
}

/** Bounds the memory. A workbook whose cells use more strings exceeds the size limit anyway. */
const maxSharedStrings = 5_000_000;

/** Resolves to the strings that cells refer to by their index. */
export async function readSharedStrings(
  archive: Archive,
  path: string | undefined,
): Promise<readonly string[]> {
  const strings: string[] = [];
  if (path === undefined) return strings;

  const collector = new StringCollector();
  await readXml(archive.readText(path), {
    onOpen: (name) => collector.onOpen(name),
    onText: (text) => collector.onText(text),
    onClose(name) {
      collector.onClose(name);
      if (name !== 'si') return;
      if (strings.length === maxSharedStrings)
        throw createDamagedError(`more than ${maxSharedStrings} strings`);
      strings.push(collector.take());
    },
  });
  return strings;
}

/** Resolves to the number format of each style that cells refer to by its index. */
export async function readNumberFormats(
  archive: Archive,
  path: string | undefined,
): Promise<readonly NumberFormat[]> {
  const formats: NumberFormat[] = [];
  if (path === undefined) return formats;

  const codesById = new Map<number, string>();
  // The elements `numFmt` and `xf` also occur in other lists, which cells do not refer to.
  let openList: string | null = null;
  await readXml(archive.readText(path), {
    onOpen(name, getAttributes) {
      if (name === 'numFmts' || name === 'cellXfs') openList = name;
      if (name === 'numFmt' && openList === 'numFmts' && codesById.size < maxListLength) {
        const { numFmtId, formatCode = '' } = getAttributes();
        codesById.set(Number(numFmtId), decodeXml(formatCode));
      }
      if (name === 'xf' && openList === 'cellXfs') {
        const id = Number(getAttributes()['numFmtId']);
        const code = codesById.get(id) ?? findBuiltInFormatCode(id);
        append(formats, code === undefined ? generalFormat : parseNumberFormat(code));
      }
    },
    onClose(name) {
      if (name === openList) openList = null;
    },
  });
  return formats;
}
