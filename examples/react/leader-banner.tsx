import { gql, type TypedDocumentNode } from '@apollo/client';
import { useSubscription } from '@apollo/client/react';

type Leadership = { leadershipChanged: { leader: { name: string } | null } };

const subscription: TypedDocumentNode<Leadership> = gql(
  'subscription { leadershipChanged { leader { name } } }',
);

export function LeaderBanner() {
  const { data, error } = useSubscription(subscription);
  if (error) return <header role="alert">{error.message}</header>;
  if (!data) return <header role="status">Connecting…</header>;
  const { leader } = data.leadershipChanged;
  return <header role="status">{leader ? `${leader.name} leads` : 'Electing a leader…'}</header>;
}
