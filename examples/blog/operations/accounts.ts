import { mutation, OperationError, query, t, type Row } from 'employee-gateway';
import { hashPassword, isPassword, signToken } from './secrets.js';

const session = t.object('Session', { token: t.string, user: t.row('users') });
const sessionOf = (user: Row<'users'>) => ({ token: signToken(user.id), user });

export const signUp = mutation(
  {
    args: { username: t.string, email: t.string, password: t.string },
    returns: t.nullable(session),
    writes: ['users', 'accounts'],
    permission: [],
    rows: 'all',
  },
  async ({ username, email, password }, db) => {
    if (password.length < 8)
      throw new OperationError('SHORT_PASSWORD', 'Choose a password of 8 characters or more');
    db.users.add({ username, accounts: [{ email, passwordHash: await hashPassword(password) }] });
  },
  // The result of a single function is stored for retries. A second function keeps the token out of the database and its backups.
  ({ users: [user] }) => (user ? sessionOf(user) : null),
);

export const signIn = query(
  { args: { email: t.string, password: t.string }, returns: session, permission: [], rows: 'all' },
  async ({ email, password }, db) => {
    const [account] = await db.accounts.find({ filter: { email: { eq: email } } });
    const isRight = await isPassword(password, account?.passwordHash);
    const user = account && isRight ? await db.users.get(account.userId) : null;
    if (user === null) throw new OperationError('WRONG_PASSWORD', 'The email or the password is wrong');
    return sessionOf(user);
  },
);
