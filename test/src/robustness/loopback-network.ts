// Members on 127.0.0.1, each behind a test proxy, which needs no privileges. A dialler is identified by the process that holds
// its socket, so one advertised URL serves all peers.

import { freePort } from '../harness/process.ts';
import { FaultProxy, type Link } from './fault-proxy.ts';
import { type Conditions, FAIR, linkName, type Network, type Place, UNIMPAIRED } from './network.ts';
import { SocketOwners } from './socket-owners.ts';

export class LoopbackNetwork implements Network {
  readonly name = 'loopback';
  readonly ownHost = '127.0.0.1';
  readonly can = new Set(['cut', 'delay', 'loss', 'bandwidth'] as const);
  readonly #random: () => number;
  readonly #proxies: FaultProxy[] = [];
  readonly #pids = new Map<string, number>();
  readonly #owners = new SocketOwners(this.#pids);
  #conditions: Conditions = FAIR;

  constructor(random: () => number) {
    this.#random = random;
  }

  async addMember(name: string): Promise<Place> {
    const [clientPort, peerListenPort, peerPort] = [await freePort(), await freePort(), await freePort()];
    const proxy = new FaultProxy(peerListenPort, ({ port }) => this.#links(port, name), this.#random);
    await proxy.listen(peerPort);
    this.#proxies.push(proxy);
    return { host: '127.0.0.1', clientPort, peerListenPort, peerPort };
  }

  async #links(port: number, target: string): Promise<{ to: Link; from: Link } | undefined> {
    const dialler = await this.#owners.ownerOf(port);
    return dialler === undefined
      ? undefined
      : { to: this.#link(dialler, target), from: this.#link(target, dialler) };
  }

  #link(from: string, to: string): Link {
    const name = linkName(from, to);
    return {
      isCut: () => this.#conditions.cuts.has(name),
      impairment: () => this.#conditions.impaired.get(from) ?? UNIMPAIRED,
    };
  }

  started(name: string, pid: number): void {
    this.#pids.set(name, pid);
  }

  async apply(conditions: Conditions): Promise<void> {
    this.#conditions = conditions;
    for (const proxy of this.#proxies) proxy.changed();
  }

  async dispose(): Promise<void> {
    for (const proxy of this.#proxies) proxy.close();
  }
}
