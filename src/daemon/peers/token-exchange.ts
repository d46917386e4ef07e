/**
 * Spreads HTTP tokens and their revocations. The daemon fetches the lists of the other nodes when it
 * starts, when a node becomes reachable, when a node reports a new list, and once a minute.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {readOrNull} from '../../base/common/fields.ts';
import {digestText} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {Deadline} from '../../base/os/deadline.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {tokenReport} from '../../operator/control/parse-tokens.ts';
import type {Request} from '../../operator/control/types.ts';
import {mergeTokens, type TokenNews} from '../../operator/web/io/token-files.ts';
import {grantsOf} from '../../operator/web/tokens.ts';
import type {Log} from '../log/log.ts';
import {askPeer, dataOf, type PeerAnswer, type PeerPorts} from './ask-peer.ts';
import {Poller} from './poller.ts';

export interface TokenExchangePorts extends PeerPorts {
  readonly conf: string;
  readonly config: () => Pick<ClusterConfig, 'nodes'>;
  readonly log: Pick<Log, 'warn'>;
}

/** The first checks of tokens wait this long at most, and the HTTP process gives up after 5 s. */
const askMs = 3_000;
/** The time limit for reading and writing the two files, ms. */
const filesMs = 4_000;

export class TokenExchange {
  readonly #ports: TokenExchangePorts;
  readonly #firstRound = Promise.withResolvers<void>();
  readonly #poller = new Poller('fetching the HTTP tokens', () =>
    this.#fetch().finally(this.#firstRound.resolve),
  );
  /** The digest of the list that each other node has last reported. */
  readonly #seen = new Map<NodeName, string>();
  /** The access to the files that is in progress. A file system that hangs takes one thread. */
  #busy: Promise<unknown> | null = null;
  #fault: string | null = null;

  constructor(ports: TokenExchangePorts) {
    this.#ports = ports;
  }

  poll(): void {
    this.#poller.soon();
  }

  /** Resolves once a new daemon has asked for the changes that it missed while it was down. */
  caughtUp(): Promise<void> {
    return Deadline.in(askMs).race(this.#firstRound.promise, undefined);
  }

  async answer(
    {seen, grant, revoke}: Extract<Request, {readonly op: 'revoked-tokens'}>,
    peer: NodeName | null,
  ): Promise<PeerAnswer> {
    const isNews = peer !== null && seen !== undefined && seen !== this.#seen.get(peer);
    if (isNews) this.#seen.set(peer, seen);
    const files = await this.#store({
      grants: grant ? [grant] : [],
      revoked: revoke ? [revoke] : [],
    });
    if (isNews || (grant ?? revoke) !== undefined) this.poll();
    if (!files.ok) return {exit: exitCodes.configuration, text: files.error, data: null};
    const {holders, revoked} = files.value;
    const held = holders.map(({name, createdMs = 0}) => ({name, createdMs}));
    const grants = grantsOf(holders, Date.now());
    const data = {node: this.#ports.node, nodes: this.#ports.config().nodes, revoked, held, grants};
    return {exit: exitCodes.done, text: '', data};
  }

  close(): void {
    void this.#poller.close();
  }

  async #fetch(): Promise<void> {
    const own = await this.#store({});
    if (!own.ok) return;
    const {holders, revoked} = own.value;
    // Most clusters have no tokens at all.
    if (holders.length + revoked.length + this.#seen.size === 0) return;
    const seen = digestText(JSON.stringify([revoked, holders]));
    const question = {op: 'revoked-tokens', seen} as const;
    const fetchFrom = async (node: NodeName): Promise<void> => {
      const answer = await askPeer(this.#ports, node, question, {deadline: Deadline.in(askMs)});
      const report = readOrNull(tokenReport, dataOf(answer));
      if (report !== null) await this.#store(report);
    };
    const {nodes} = this.#ports.config();
    await Promise.all(nodes.filter((node) => node !== this.#ports.node).map(fetchFrom));
  }

  async #store(news: TokenNews): ReturnType<typeof mergeTokens> {
    const {conf, log} = this.#ports;
    const deadline = Deadline.in(filesMs);
    const late = {ok: false, error: `the file system of ${conf} does not answer`} as const;
    while (this.#busy !== null) if ((await deadline.race(this.#busy, late)) === late) return late;
    const work = mergeTokens(conf, news).finally(() => (this.#busy = null));
    this.#busy = work;
    const files = await deadline.race(work, late);
    if (!files.ok && files.error !== this.#fault) {
      log.warn(`this node cannot store HTTP tokens and their revocations: ${files.error}`);
      this.#fault = files.error;
    }
    return files;
  }
}
