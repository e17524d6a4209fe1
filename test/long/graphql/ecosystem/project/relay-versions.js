/* Raises the salary of employee 1 twice, and resets it. Prints the versions that Relay shows, and the current salary in its store. */
import relay from 'relay-runtime';
import { createEnvironment } from './environment.js';
import { fetch, mutate, socket, url } from './live.js';
import subscription from './src/__generated__/fragmentsChangeSubscription.graphql.js';
import historyQuery from './src/__generated__/fragmentsHistoryQuery.graphql.js';
import salaryQuery from './src/__generated__/fragmentsSalaryQuery.graphql.js';

const environment = createEnvironment(url, socket, fetch);
const fetchQuery = (query) => relay.fetchQuery(environment, query, {}).toPromise();
const setSalary = (salary) => mutate(`updateEmployee(input: { id: 1, salary: ${salary} })`);
const current = relay.createOperationDescriptor(salaryQuery, {}).fragment;
const readSalary = () => environment.lookup(current).data.employee.salary;

await setSalary(20);
await setSalary(30);
await fetchQuery(salaryQuery);
const { employeeHistory, employees } = await fetchQuery(historyQuery);
const history = employeeHistory.nodes.slice(0, 2).map(({ old, after }) => `${old.salary} to ${after.salary}`);
const afterHistory = readSalary();

await setSalary(10);
const variables = { after: employees.changesCursor };
const { employeeChanged } = await new Promise((onNext, onError) => {
  relay.requestSubscription(environment, { subscription, variables, onNext, onError });
});
const change = `${employeeChanged.previous.salary} to ${employeeChanged.employee.salary}`;
process.stdout.write(JSON.stringify({ history, afterHistory, change, afterChange: readSalary() }));
await socket.dispose();
