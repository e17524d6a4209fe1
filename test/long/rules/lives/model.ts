import { isDeepStrictEqual } from 'node:util';
import { listDeclaredFields, type Design, type TaskField, type TaskRule } from './design.js';

/* What is stored, and what each caller may see of it. Imports nothing of the product. */

export interface User {
  readonly sub: string;
  /** Null for the administrator, who sees everything. */
  readonly tenant: string | null;
}

export interface Project {
  readonly id: number;
  /** Tells apart the projects that have had one id. */
  readonly serial: number;
  readonly tenant: string;
  readonly name: string;
}

export interface Task {
  readonly id: number;
  readonly project: number;
  /** The `serial` of its project. */
  readonly projectSerial: number;
  readonly review: number | null;
  readonly owner: string;
  readonly title: string;
  readonly credit: number;
  readonly note: string | null;
}

export interface Change<Row> {
  readonly id: number;
  readonly before: Row | null;
  readonly after: Row | null;
  /** As the history names it. Null until the test has looked it up. */
  transaction: string | null;
  readonly isUndo: boolean;
}

/** The rows of a space, and their changes, the oldest first. */
export interface Table<Row> {
  rows: Map<number, Row>;
  log: Change<Row>[];
}

export interface Data {
  readonly projects: Table<Project>;
  readonly tasks: Table<Task>;
}

export const emptyData = (): Data => ({
  projects: { rows: new Map(), log: [] },
  tasks: { rows: new Map(), log: [] },
});

/** Stores a row, or removes it with null. */
export function put<Row>(table: Table<Row>, id: number, after: Row | null, { isUndo = false } = {}): void {
  table.log.push({ id, before: table.rows.get(id) ?? null, after, transaction: null, isUndo });
  if (after === null) table.rows.delete(id);
  else table.rows.set(id, after);
}

export function removeProject({ projects, tasks }: Data, id: number): void {
  for (const task of tasks.rows.values()) {
    if (task.project === id) put(tasks, task.id, null);
    else if (task.review === id) put(tasks, task.id, { ...task, review: null });
  }
  put(projects, id, null);
}

/** Gives these values to all tasks, present and past. */
export function overwriteEverywhere({ tasks }: Data, values: Partial<Task>): void {
  const overwrite = (task: Task | null) => task && { ...task, ...values };
  for (const [id, task] of tasks.rows) tasks.rows.set(id, { ...task, ...values });
  tasks.log = tasks.log.map((change) =>
    Object.assign({}, change, { before: overwrite(change.before), after: overwrite(change.after) }),
  );
}

/** The stored tasks whose credit is no whole number. */
export const listFractions = ({ tasks }: Data): readonly Task[] =>
  [...tasks.rows.values()].filter(({ credit }) => !Number.isInteger(credit));

export const fitsDesign = ({ credit }: Task, design: Design): boolean =>
  design.creditType === 'number' || Number.isInteger(credit);

/** A row with the names of the model, and ids as texts. */
export type Shown = Readonly<Record<string, unknown>>;

export interface ShownChange {
  readonly kind: 'ADDED' | 'UPDATED' | 'REMOVED';
  readonly id: string;
  readonly before: Shown | null;
  readonly after: Shown | null;
}

/** What one user may see. */
export class Sight {
  readonly #data: Data;
  readonly #design: Design;
  readonly #user: User;

  constructor(data: Data, design: Design, user: User) {
    this.#data = data;
    this.#design = design;
    this.#user = user;
  }

  get projects(): readonly Project[] {
    return sortById(this.#data.projects).filter((project) => this.seesProject(project));
  }

  get tasks(): readonly Task[] {
    return sortById(this.#data.tasks).filter((task) => this.seesTask(task));
  }

  get projectHistory(): readonly ShownChange[] {
    const show = (project: Project) => (this.seesProject(project) ? showProject(project) : null);
    return showLog(this.#data.projects.log, show);
  }

  get taskHistory(): readonly ShownChange[] {
    return showLog(this.#data.tasks.log, (task) => (this.seesTask(task) ? this.showTask(task) : null));
  }

  seesProject(project: Project): boolean {
    const { sub, tenant } = this.#user;
    if (tenant === null || project.tenant === tenant) return true;
    const isOwnTask = (task: Task) => task.projectSerial === project.serial && task.owner === sub;
    return (
      this.#design.projectRule === 'tenantOrOwner' && [...this.#data.tasks.rows.values()].some(isOwnTask)
    );
  }

  seesTask(task: Task): boolean {
    return this.#permits(this.#design.taskRule, task);
  }

  seesNote(task: Task): boolean {
    return this.#permits(this.#design.noteRule, task);
  }

  /** True if the user may give the owner of a task. `stored` is undefined for a new task. */
  mayGiveOwner(task: Task, stored: Task | undefined): boolean {
    return !this.#design.guardsOwner || [stored ?? task, task].every(({ owner }) => owner === this.#user.sub);
  }

  /** Like `mayGiveOwner`, for the note. */
  mayGiveNote(task: Task, stored: Task | undefined): boolean {
    if (stored === undefined || this.#design.note !== 'declared') return true;
    return this.seesNote(stored) && this.seesNote(task);
  }

  showTask(task: Task): Shown {
    const showField = (field: TaskField): unknown => {
      if (field === 'note') return this.seesNote(task) ? task.note : null;
      if (field === 'project' || field === 'review') return task[field]?.toString() ?? null;
      return task[field];
    };
    const values = listDeclaredFields(this.#design).map((field) => [field, showField(field)]);
    return { id: String(task.id), ...Object.fromEntries(values) };
  }

  #permits(rule: TaskRule, task: Task): boolean {
    const { sub, tenant } = this.#user;
    if (rule === 'all' || tenant === null) return true;
    const project = this.#data.projects.rows.get(task.project);
    const isOfTenant = project?.serial === task.projectSerial && project.tenant === tenant;
    const isOwn = task.owner === sub;
    return { tenant: isOfTenant, owner: isOwn, tenantOrOwner: isOfTenant || isOwn }[rule];
  }
}

export const showProject = ({ id, tenant, name }: Project): Shown => ({ id: String(id), tenant, name });

const sortById = <Row extends { id: number }>({ rows }: Table<Row>): Row[] =>
  [...rows.values()].toSorted((a, b) => a.id - b.id);

/** `show` returns null for a hidden row. */
function showLog<Row>(log: readonly Change<Row>[], show: (row: Row) => Shown | null): readonly ShownChange[] {
  return log.flatMap((change): ShownChange[] => {
    const before = change.before && show(change.before);
    const after = change.after && show(change.after);
    if (isDeepStrictEqual(before, after)) return [];
    const id = String(change.id);
    if (before === null) return [{ kind: 'ADDED', id, before, after }];
    return [{ kind: after === null ? 'REMOVED' : 'UPDATED', id, before, after }];
  });
}
