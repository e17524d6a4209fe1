/**
 * The first byte of a MessagePack value, by the name of its format in https://github.com/msgpack/msgpack/blob/master/spec.md.
 * The marker of a fixmap, a fixarray or a fixstr is the number here plus the length. A byte below `fixmap` is itself an integer.
 */
export const markers = {
  fixmap: 0x80,
  fixarray: 0x90,
  fixstr: 0xa0,
  nil: 0xc0,
  ext8: 0xc7,
  ext16: 0xc8,
  ext32: 0xc9,
  float64: 0xcb,
  uint8: 0xcc,
  uint16: 0xcd,
  uint32: 0xce,
  uint64: 0xcf,
  int64: 0xd3,
  fixext1: 0xd4,
  fixext16: 0xd8,
  str8: 0xd9,
  str16: 0xda,
  str32: 0xdb,
  array16: 0xdc,
  array32: 0xdd,
  map16: 0xde,
  map32: 0xdf,
} as const;

/** True for an integer from 0 to 127, whose marker is its value. */
export const isPositiveFixint = (marker: number): boolean => marker < markers.fixmap;

/** True for a map of up to 15 entries. */
export const isFixmap = (marker: number): boolean => marker >= markers.fixmap && marker < markers.fixarray;

/** True for an array of up to 15 items. */
export const isFixarray = (marker: number): boolean => marker >= markers.fixarray && marker < markers.fixstr;

/** True for a string of up to 31 bytes. */
export const isFixstr = (marker: number): boolean => marker >= markers.fixstr && marker < markers.nil;

/** True for an extension of 1, 2, 4, 8 or 16 bytes that has no length field. */
export const isFixext = (marker: number): boolean => marker >= markers.fixext1 && marker <= markers.fixext16;
