import { mutation, OperationError, t, type Caller, type Database } from 'employee-gateway';

// The caller is not a member yet, so both mutations bypass the rules with `rows: 'all'`. Constraints still hold.

export const foundOrganization = mutation(
  {
    description: 'Adds an organization, with the caller as its admin.',
    args: { slug: t.string, name: t.string },
    returns: t.nullable(t.row('organizations')),
    writes: ['organizations', 'memberships'],
    permission: 'organizations:found',
    rows: 'all',
  },
  async ({ slug, name }, db, caller) => {
    const admin = { user: caller.subject, role: 'ADMIN', email: verifiedEmailOf(caller) } as const;
    const id = await db.organizations.add({ slug, name, memberships: [admin] });
    return db.organizations.get(id);
  },
);

export const acceptInvitation = mutation(
  {
    description: 'Replaces an invitation to the verified email address of the caller with a membership.',
    args: { id: t.id },
    returns: t.nullable(t.row('memberships')),
    writes: ['invitations', 'memberships'],
    permission: 'memberships:write',
    rows: 'all',
  },
  async ({ id }, db, caller) => {
    const email = verifiedEmailOf(caller);
    if (email === null)
      throw new OperationError('EMAIL_NOT_VERIFIED', 'Verify your email address, and sign in again');

    const [invitation] = await db.invitations.find({
      filter: { id: { eq: id }, email: { eq: email }, organization: { isClosed: { eq: false } } },
    });
    if (!invitation) throw new OperationError('INVITATION_NOT_FOUND', 'You have no invitation with this id');

    const { organizationId, role } = invitation;
    const membershipId = await db.memberships.add({ organizationId, role, user: caller.subject, email });
    await db.invitations.remove(id);
    return db.memberships.get(membershipId);
  },
);

/** Resolves to null if the user is not a member, or the organization is closed. Code that bypasses the rules tests this. */
export async function findMembership(db: Database, organizationId: number, user: string) {
  const organization = await db.organizations.get(organizationId);
  if (organization === null || organization.isClosed) return null;

  const [membership] = await db.memberships.find({
    filter: { organizationId: { eq: organizationId }, user: { eq: user } },
  });
  return membership ?? null;
}

function verifiedEmailOf({ claims }: Caller): string | null {
  const { email, email_verified: isVerified } = claims;
  // A filter normalizes its string, so an address with the Kelvin sign would find the invitations of one with a K.
  if (isVerified === true && typeof email === 'string' && email === email.normalize()) return email;
  return null;
}
