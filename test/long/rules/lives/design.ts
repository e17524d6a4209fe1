/* One version of the declaration of a project: tenants have projects, and projects have tasks. Imports nothing of the product. */

export const taskFields = ['project', 'review', 'owner', 'title', 'credit', 'note'] as const;
export type TaskField = (typeof taskFields)[number];

/** A name in config.yaml, and its `renamed_from`. */
export interface Naming {
  name: string;
  former: string | null;
}

/** Who sees a project, beside its tenant: nobody, or the owner of one of its tasks. */
export const projectRules = ['tenant', 'tenantOrOwner'] as const;
/** Who sees a task, or its note: the tenant of its project, its owner, both, or all. */
export const taskRules = ['tenant', 'owner', 'tenantOrOwner', 'all'] as const;
export type TaskRule = (typeof taskRules)[number];

/** How the tasks allow writes: by `write`, or by one rule for each kind of write. A release without one of these rules must be refused. */
export const taskWriteRules = ['write', 'each', 'incomplete'] as const;

export interface Design {
  tasks: Naming;
  fields: Record<TaskField, Naming>;
  /** The lines of the fields, after that of the id. */
  order: TaskField[];
  hasInverses: boolean;
  indexed: 'title' | 'credit';
  creditType: 'number' | 'unsigned';
  note: 'declared' | 'hidden' | 'erased';
  projectRule: (typeof projectRules)[number];
  taskRule: TaskRule;
  noteRule: TaskRule;
  taskWrites: (typeof taskWriteRules)[number];
  /** False if the owner has a `write` rule that lets anyone give any owner. Otherwise that field has only the guard of a preset. */
  guardsOwner: boolean;
}

export const everything = 'everything:all';

const named = (name: string): Naming => ({ name, former: null });

export const firstDesign = (): Design => ({
  tasks: named('tasks'),
  fields: {
    project: named('project_id'),
    review: named('review_id'),
    owner: named('owner'),
    title: named('title'),
    credit: named('credit'),
    note: named('note'),
  },
  order: [...taskFields],
  hasInverses: false,
  indexed: 'credit',
  creditType: 'number',
  note: 'declared',
  projectRule: 'tenant',
  taskRule: 'tenant',
  noteRule: 'all',
  taskWrites: 'write',
  guardsOwner: false,
});

/** Gives a release an index to build. */
export function moveIndex(design: Design): void {
  design.indexed = design.indexed === 'title' ? 'credit' : 'title';
}

export const camelCase = (name: string): string =>
  name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());

/** The GraphQL names for a space such as `v3_tasks`. */
export function nameApi(space: string): {
  readonly many: string;
  readonly one: string;
  readonly type: string;
} {
  const many = camelCase(space);
  const one = many.slice(0, -1);
  return { many, one, type: one.charAt(0).toUpperCase() + one.slice(1) };
}

export const listDeclaredFields = ({ order, note }: Design): readonly TaskField[] =>
  order.filter((field) => field !== 'note' || note === 'declared');

/** The name of the list of the tasks of a project. */
export const nameTaskList = (design: Design): string => (design.hasInverses ? 'work' : design.tasks.name);

const ofTenant = { tenant: { claim: 'tenant' } };
const anyOf = (...rules: readonly object[]) => ({ or: [{ permission: everything }, ...rules] });

const renaming = ({ former }: Naming) => former !== null && { renamed_from: former };

/** The `spaces` of config.yaml. */
export function declareSpaces(design: Design): object {
  const id = { name: 'id', type: 'unsigned' };
  const byOwner = { [design.fields.owner.name]: { claim: 'sub' } };
  const byTenant = { [design.fields.project.name.slice(0, -'_id'.length)]: ofTenant };
  const rules = {
    tenant: { read: anyOf(byTenant) },
    owner: { read: anyOf(byOwner) },
    tenantOrOwner: { read: anyOf(byTenant, byOwner) },
    all: {},
  };
  const writeRules = {
    write: { write: true },
    each: { add: true, update: true, remove: true },
    incomplete: { add: true, update: true },
  };
  const reference = (inverse: string) => ({
    type: 'unsigned',
    references: 'projects',
    ...(design.hasInverses && { inverse }),
  });
  const keys: Record<TaskField, object> = {
    project: { ...reference('work'), on_remove: 'cascade' },
    review: { ...reference('reviews'), is_nullable: true, on_remove: 'set_null' },
    owner: {
      type: 'string',
      index: true,
      default: { claim: 'sub' },
      ...(!design.guardsOwner && { write: true }),
    },
    title: { type: 'string', default: 'untitled' },
    credit: { type: design.creditType, default: 0 },
    note: { type: 'string', is_nullable: true, ...rules[design.noteRule] },
  };
  const declareField = (field: TaskField) => {
    const naming = design.fields[field];
    const index = field === design.indexed && { index: true };
    return { name: naming.name, ...keys[field], ...index, ...renaming(naming) };
  };
  const byOwnTask = design.projectRule === 'tenant' ? [] : [{ [nameTaskList(design)]: byOwner }];
  return {
    projects: {
      read: anyOf(ofTenant, ...byOwnTask),
      write: true,
      fields: [
        id,
        { name: 'tenant', type: 'string', default: ofTenant.tenant, write: anyOf(ofTenant) },
        { name: 'name', type: 'string' },
      ],
    },
    [design.tasks.name]: {
      ...renaming(design.tasks),
      read: true,
      ...rules[design.taskRule],
      ...writeRules[design.taskWrites],
      ...(design.note === 'erased' && { removed: [design.fields.note.name] }),
      fields: [id, ...listDeclaredFields(design).map(declareField)],
    },
  };
}
