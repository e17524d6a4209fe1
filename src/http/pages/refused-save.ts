/** A save of the project's files that `start` has not applied. */
export interface RefusedSave {
  /** A random id, by which open web pages notice another refusal. */
  readonly id: string;
  /** Can quote the project's files. */
  readonly reason: string;
}

export interface RefusedSaveOptions {
  /** Returns the last save if `start` has refused it, and otherwise null. */
  readonly getRefusedSave?: () => RefusedSave | null;
}
