/** Why writes cannot happen. `partial` means that some shards still accept writes. */
export type WriteOutage = 'database' | 'partial' | 'gateway';
