// A PostgreSQL primary under Patroni, with the v3 API and Patroni's default timeouts.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { startPatroni } from '../patroni.ts';
import { retry, run } from '../scenario.ts';
import type { Outcome } from './table.ts';

const RENEWED = 'the leader with the lock';

export interface Database {
  /** The client port of the member that Patroni has chosen. */
  memberPort(): Promise<number>;
  /** Resolves just after a renewal, so that the next one meets a member that has been sick for 10 s. */
  begin(): Promise<void>;
  /** Resolves when it leads again. */
  end(): Promise<Outcome>;
}

export async function startDatabase(ports: readonly number[]): Promise<Database> {
  const { name, patroni } = await startPatroni(ports, 'v3', 'primary', {
    ttl: 30,
    loop_wait: 10,
    retry_timeout: 10,
  });
  const log = (): string => readFileSync(`${name}.log`, 'utf8');
  const renewal = (from: number): Promise<void> =>
    retry(() => assert.ok(log().includes(RENEWED, from), log().slice(-2000)));
  let begun = 0;
  return {
    memberPort: () =>
      retry(async () => {
        const sockets = (await run('ss', ['-HOtnpi']))
          .split('\n')
          .filter((line) => line.includes(`pid=${patroni.pid},`));
        const idleMs = (line: string): number => Number(/lastsnd:(\d+)/.exec(line)?.[1] ?? 0);
        const [port] = sockets
          .sort((a, b) => idleMs(a) - idleMs(b))
          .flatMap((line) => ports.filter((one) => line.includes(`:${one} `)));
        assert.ok(port, 'Patroni is connected');
        return port;
      }),
    async begin() {
      await renewal(log().length);
      begun = log().length;
    },
    async end() {
      await renewal(begun);
      const reason = /demot.*/i.exec(log().slice(begun))?.[0];
      return { requests: 0, failed: [], lost: reason === undefined ? [] : [{ what: 'leadership', reason }] };
    },
  };
}
