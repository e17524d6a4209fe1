import { CombinedGraphQLErrors, gql } from '@apollo/client';
import { useMutation } from '@apollo/client/react';
import { createIdempotencyKey } from 'employee-gateway/client';
import { type SubmitEvent, useState } from 'react';

const inputs = Object.entries({ name: 'text', position: 'text', salary: 'number' });
const mutation = gql('mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { bookmark } }');

function reasonsByField(error: unknown): Map<string, string> {
  const errors = CombinedGraphQLErrors.is(error) && error.errors[0].extensions?.errors;
  return new Map(Array.isArray(errors) ? errors.map(({ field, reason }) => [field, reason]) : []);
}

export function EmployeeForm() {
  const [add, { error }] = useMutation(mutation, { errorPolicy: 'all' });
  const [idempotencyKey, setKey] = useState<string>(); // New after each edit: a second click adds nothing.
  const reasons = reasonsByField(error);
  async function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = event.currentTarget;
    const { salary, ...texts } = Object.fromEntries([...new FormData(form)].filter(([, text]) => text));
    const input = { ...texts, salary: salary && Number(salary), idempotencyKey };
    const failure = (await add({ variables: { input } })).error;
    if (!failure) form.reset();
    else if (reasonsByField(failure).size > 0) setKey(createIdempotencyKey()); // The old key would repeat the refusal.
  }

  return (
    <form noValidate onSubmit={(event) => void submit(event)} onInput={() => setKey(createIdempotencyKey())}>
      {inputs.map(([name, type]) => (
        <label key={name}>
          {name}
          <input name={name} type={type} aria-invalid={reasons.has(`input.${name}`)} />
          <small role="alert">{reasons.get(`input.${name}`)}</small>
        </label>
      ))}
      <p role="alert">{!inputs.some(([name]) => reasons.has(`input.${name}`)) && error?.message}</p>
      <button>Add</button>
    </form>
  );
}
