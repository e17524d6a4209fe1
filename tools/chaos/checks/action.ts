import type { DepartmentStep } from './check-references.js';
import type { ShopStep } from './check-shop.js';
import type { RegisterAction } from './linearizability.js';

/** One operation of a client, in the terms of the check that evaluates it. */
export type Action =
  | { readonly workload: 'add'; readonly name: string }
  | { readonly workload: 'register'; readonly register: string; readonly step: RegisterAction }
  | { readonly workload: 'counter'; readonly counter: string }
  | { readonly workload: 'batch'; readonly name: string; readonly size: number }
  | { readonly workload: 'department'; readonly step: DepartmentStep }
  | { readonly workload: 'shop'; readonly step: ShopStep };
