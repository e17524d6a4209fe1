// A fake mail service. Operations run in another process, so a test gives them its address.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

/** Resolves to a service that records each request in `requests`, and responds with `status`. */
export async function startMailService() {
  async function receive(request, response) {
    service.requests.push({ key: request.headers['idempotency-key'], body: await json(request) });
    response.writeHead(service.status).end();
  }
  const server = createServer((request, response) => void receive(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');

  const service = {
    url: `http://127.0.0.1:${server.address().port}`,
    requests: [],
    status: 200,
    reset() {
      service.requests = [];
      service.status = 200;
    },
    stop: () => server[Symbol.asyncDispose](),
  };
  return service;
}
