import { createSocket } from 'node:dgram';
import { once } from 'node:events';

const headerBytes = 12;
const typeA = 1;

/** A DNS server on loopback with the IPv4 addresses of names of one label (RFC 1035, 4.1). */
export class DnsServer {
  readonly addresses = new Map<string, string>();
  readonly #socket = createSocket('udp4', (query, { port, address }) =>
    this.#socket.send(this.#respond(query), port, address),
  );

  /** Resolves to its port. */
  async start(): Promise<number> {
    await once(this.#socket.bind(0, '127.0.0.1'), 'listening');
    return this.#socket.address().port;
  }

  stop(): void {
    this.#socket.close();
  }

  #respond(query: Buffer): Buffer {
    const nameEnd = query.indexOf(0, headerBytes);
    const address = this.addresses.get(query.toString('ascii', headerBytes + 1, nameEnd));
    const isKnown = address !== undefined && query.readUInt16BE(nameEnd + 1) === typeA;
    const header = [...query.subarray(0, 2), 0x81, 0x80, 0, 1, 0, Number(isKnown), 0, 0, 0, 0];
    const question = query.subarray(headerBytes, nameEnd + 5);
    // A pointer to the name, the type, class IN, a TTL of 1 s, and the length of the address.
    const record = [0xc0, headerBytes, 0, typeA, 0, 1, 0, 0, 0, 1, 0, 4];
    const answer = isKnown ? [...record, ...address.split('.').map(Number)] : [];
    return Buffer.from([...header, ...question, ...answer]);
  }
}
