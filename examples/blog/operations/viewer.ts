import { field, t, type Caller } from 'employee-gateway';

const flag = { returns: t.boolean, permission: [] };

/** A visitor has no claims. */
const idOf = ({ claims }: Caller) => (typeof claims['sub'] === 'string' ? claims['sub'] : null);

export const isLiked = field('articles', flag, (articles, _args, db, caller) => {
  const me = idOf(caller);
  return Promise.all(
    articles.map(async ({ id }) => me !== null && (await db.favorites.get(`${id}:${me}`)) !== null),
  );
});

export const following = field('users', flag, (users, _args, db, caller) => {
  const me = idOf(caller);
  return Promise.all(
    users.map(async ({ id }) => me !== null && (await db.follows.get(`${me}:${id}`)) !== null),
  );
});
