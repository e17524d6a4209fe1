import { hash, type BinaryToTextEncoding } from 'node:crypto';

/** Replaces @apollo/utils.createhash in the bundle, for its only use: one text. This needs no native object for each request. */
export const createHash = (algorithm: string) => ({
  update: (text: string) => ({ digest: (encoding: BinaryToTextEncoding) => hash(algorithm, text, encoding) }),
});
