import type { Random } from './worlds.js';

/* Random requests for the declaration of worlds.ts. */

type Type = 'Team' | 'Member' | 'Note';

const shapes = {
  Team: { one: 'team', leaves: 'title isOpen', orders: ['ID'], toOne: {}, toMany: { members: 'Member' } },
  Member: {
    one: 'member',
    leaves: 'login score secret teamId',
    orders: ['ID', 'SCORE', 'LOGIN'],
    toOne: { team: 'Team' },
    toMany: { notes: 'Note' },
  },
  Note: {
    one: 'note',
    leaves: 'title owner isPublic',
    orders: ['ID', 'TITLE'],
    toOne: { member: 'Member' },
    toMany: {},
  },
} as const;

const types = ['Team', 'Member', 'Note'] as const;

export class RequestGenerator {
  readonly #random: Random;
  #newId = 100;

  constructor(random: Random) {
    this.#random = random;
  }

  /** `cursors` are from earlier responses. Most do not fit, which is also an answer. */
  query(cursors: readonly string[]): string {
    const { pick, id } = this.#random;
    const type = pick(types);
    const { one } = shapes[type];
    const fragment = `... on ${type} ${this.#selection(type, 2)}`;
    const after =
      cursors.length > 0 && pick([true, false]) ? `${pick(['after', 'before'])}: "${pick(cursors)}"` : null;
    return pick([
      `{ ${one}(id: ${id()}) ${this.#selection(type, 2)} }`,
      `{ ${one}s${this.#list(type, 2)} }`,
      `{ ${one}s${this.#list(type, 1)} }`,
      `{ ${one}s(first: 2 ${after ?? ''}) ${this.#page(type, 0)} }`,
      `{ node(nodeId: "${type}:${id()}") { ${fragment} } }`,
      `{ _entities(representations: [${[id(), id(), id()].map((each) => `{ __typename: "${type}", id: ${each} }`).join()}]) { ${fragment} } }`,
      `{ summary(id: ${id()}) }`,
    ]);
  }

  /** New ids are free, and removed rows have no referrers or are hidden: that a hidden row conflicts is no secret. */
  mutation(): string {
    const { pick, id } = this.#random;
    return pick([
      ...Array.from({ length: 8 }, () => () => `mutation { ${this.#generatedMutation()} }`),
      () => `mutation @transaction { a: ${this.#generatedMutation()} b: ${this.#generatedMutation()} }`,
      () => `mutation { rename(id: ${id()}) { title member { secret } } }`,
    ])();
  }

  #generatedMutation(): string {
    const { pick, id, score } = this.#random;
    const child = () => `{ id: ${this.#newId++}, title: "n2", isPublic: true }`;
    const note = () =>
      `id: ${id()} ${pick([`title: "n${score()}"`, `memberId: ${id()}`, 'isPublic: false', 'owner: "bob"'])}`;
    const expected = pick(['', `expected: { title: "n${score()}" }`]);
    return pick([
      `addNote(input: { id: ${this.#newId++}, title: "n1", isPublic: true, memberId: ${id()} }) { note ${this.#selection('Note', 1)} }`,
      `addMember(input: { id: ${this.#newId++}, login: "ann", teamId: ${id()}, score: 1 }) { member { secret } }`,
      `updateNote(input: { ${note()} ${expected} }) { note ${this.#selection('Note', 1)} }`,
      `updateNotes(input: { notes: [{ ${note()} }, { ${note()} }] }) { notes { title } }`,
      `updateMember(input: { id: ${id()}, ${pick([`score: ${score()}`, `teamId: ${id()}`, 'secret: 1', 'increment: { score: 1 }'])} }) { member { secret } }`,
      `removeNote(input: { id: ${id()} ${expected} }) { note { title } }`,
      `removeMember(input: { id: ${2 * id()} }) { member { id } }`,
      `upsertNote(input: { id: ${2 * id() - 1}, title: "n1", isPublic: true, memberId: ${id()} }) { wasAdded note { owner } }`,
      `addNote(input: { title: "", isPublic: true, memberId: ${id()} }) { note { title } }`,
      `updateMember(input: { id: ${id()}, notes: { ${pick([`add: [${child()}]`, `update: [{ ${note()} }]`, `remove: [{ id: ${id()} }]`])} } }) { member { notes { totalCount } } }`,
      `addMember(input: { id: ${this.#newId++}, login: "ann", teamId: ${id()}, score: 1, notes: [${child()}] }) { member { id } }`,
    ]);
  }

  #selection(type: Type, depth: number): string {
    const { leaves, toOne, toMany } = shapes[type];
    const inner =
      depth === 0
        ? []
        : [
            ...Object.entries<Type>(toOne).map(
              ([name, other]) => `${name} ${this.#selection(other, depth - 1)}`,
            ),
            ...Object.entries<Type>(toMany).map(([name, other]) => name + this.#list(other, depth - 1)),
          ];
    return `{ id ${leaves} ${inner.join(' ')} }`;
  }

  #list(type: Type, depth: number): string {
    const { pick } = this.#random;
    const order = `{ field: ${pick(shapes[type].orders)}, direction: ${pick(['ASC', 'DESC'])} }`;
    const filter = pick(['null', this.#filter(type, 2), this.#filter(type, 3)]);
    return `(${pick(['first', 'last'])}: ${pick([1, 2, 5])}, filter: ${filter}, orderBy: ${order}) ${this.#page(type, depth)}`;
  }

  #page(type: Type, depth: number): string {
    return `{ totalCount pageInfo { hasNextPage hasPreviousPage endCursor } nodes ${this.#selection(type, depth)} }`;
  }

  #filter(type: Type, depth: number): string {
    const { pick, id, score } = this.#random;
    const conditions = {
      Team: [`title: { gte: "t${score()}" }`, 'isOpen: { eq: false }'],
      Member: [
        `score: { lt: ${score()} }`,
        'login: { ne: "ann" }',
        `teamId: { eq: ${id()} }`,
        'teamId: { isNull: true }',
      ],
      Note: [
        `title: { eq: "n${score()}" }`,
        'title: { contains: "1" }',
        'owner: { in: ["bob", "cid"] }',
        'isPublic: { eq: false }',
      ],
    };
    const own = [...conditions[type], `id: { gt: ${id()} }`];
    if (depth === 0) return `{ ${pick(own)} }`;
    const inner = (of: Type = type) => this.#filter(of, depth - 1);
    const relations = Object.entries<Type>({ ...shapes[type].toOne, ...shapes[type].toMany });
    const [name, other] = pick(relations);
    const nested = pick([
      () => `not: ${inner()}`,
      () => `or: [${inner()}, ${inner()}]`,
      () => `${name}: ${inner(other)}`,
      () => `${name}: {}`,
    ])();
    return `{ ${nested} ${pick(['', '', pick(own)])} }`;
  }
}
