const marks = [
  { encoding: 'utf-8', bytes: [0xef, 0xbb, 0xbf] },
  { encoding: 'utf-16le', bytes: [0xff, 0xfe] },
  { encoding: 'utf-16be', bytes: [0xfe, 0xff] },
] as const;

/** Returns the encoding that the byte order mark at the start of a file names, if it has one. */
export const findMarkedEncoding = (start: Uint8Array): (typeof marks)[number]['encoding'] | undefined =>
  marks.find(({ bytes }) => bytes.every((byte, index) => start[index] === byte))?.encoding;
