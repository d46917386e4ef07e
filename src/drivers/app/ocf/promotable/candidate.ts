/**
 * Whether the instance on this node may be promoted, and how good a choice it is.
 *
 * Most agents keep a score for each standby. Some give one only while there is no primary, and only
 * to the node that they elect. But an operator may want another node, and the elected one may be
 * leaving. So an instance without a score is asked in a trial whether it would get one if it were
 * the last. If so it is ready, and ranks behind each instance that has a score.
 */

import type {NodeName} from '../../../../base/common/ids.ts';
import type {Act, Readiness} from '../../../kit.ts';
import type {OcfResource} from '../type.ts';
import type {Agent} from './agent.ts';

/** Pacemaker's INFINITY. */
const scoreMax = 1_000_000;
/** `NODE EPOCH TIME` of the last promotion. */
export const promotionKey = 'cluster - #promotion';
const barred = {word: 'not-ready', bars: true} as const;

export class Candidate {
  readonly #agent: Agent;
  readonly #node: NodeName;
  #hasPassedTrial = false;

  constructor(agent: Agent, node: NodeName) {
    this.#agent = agent;
    this.#node = node;
  }

  /** `data` is what the server's own state says, if the daemon can query it. */
  async ready(act: Act<OcfResource>, data: Readiness | null): Promise<Readiness> {
    const fault = this.ban(act) ?? (data?.word === 'ready' ? null : data);
    const scored = fault ?? (await this.#scored(act));
    const found = fault === null && scored.word === 'ready' ? {...scored, ...data} : scored;
    const {unsupported} = this.#agent;
    return unsupported === '' ? found : {...found, detail: `${found.detail}; ${unsupported}`};
  }

  ban(act: Act<OcfResource>): Readiness | null {
    if (this.#agent.board.get(`forever ${this.#node} #ban`) === null) return null;
    return {...barred, detail: 'its agent has banned this node', remedy: this.#restart(act)};
  }

  /** Another node whose instance is promoted. */
  primary(act: Act<OcfResource>): NodeName | null {
    const others = [...this.#agent.roles(act)].filter(([node]) => node !== this.#node);
    return others.find(([, role]) => role === 'Promoted')?.[0] ?? null;
  }

  /** The node that was promoted last, if this instance has turned to it. */
  followed(): NodeName | null {
    const {board} = this.#agent;
    const isFollowed = board.get(promotionKey) === board.get(`reboot ${this.#node} #followed`);
    const node = this.#lastPromoted();
    return isFollowed && node !== this.#node ? node : null;
  }

  /** The primary of whose promotion this instance has yet to be notified. */
  unfollowed(act: Act<OcfResource>): NodeName | null {
    const [node, roles] = [this.#lastPromoted(), this.#agent.roles(act)];
    if (node === null || this.followed() !== null) return null;
    return roles.get(this.#node) === 'Unpromoted' && roles.get(node) === 'Promoted' ? node : null;
  }

  /** The last primary, if it was demoted and has run as a standby since. */
  steppedDown(act: Act<OcfResource>): NodeName | null {
    const found = [...this.#agent.roles(act)].find(
      ([node, role]) =>
        role === 'Unpromoted' && this.#agent.board.get(`reboot ${node} #demoted`) === this.term,
    );
    return found?.[0] ?? null;
  }

  setSteppedDown(isSo: boolean): void {
    this.#agent.board.set(`reboot ${this.#node} #demoted`, isSo ? this.term : null);
  }

  promoted({context}: Act<OcfResource>): void {
    const {board, scoreName} = this.#agent;
    board.set(promotionKey, `${this.#node} ${context.epoch} ${Date.now()}`);
    if (!this.#hasPassedTrial) return;
    // A score that stayed with the elected node would keep the agent from its next election.
    for (const node of context.service.nodes)
      board.set(`reboot ${node} ${scoreName}`, node === this.#node ? '1' : null);
    this.#hasPassedTrial = false;
  }

  async #scored(act: Act<OcfResource>): Promise<Readiness> {
    const text = this.#agent.score();
    const last = text === null ? this.#rival(act) : null;
    const tried = last === null ? null : await this.#agent.trial(act, last);
    this.#hasPassedTrial = tried !== null && scoreOf(tried) >= 0;
    if (this.#hasPassedTrial) {
      const detail = 'its agent would give it a promotion score without a primary';
      return {word: 'ready', detail, score: 0};
    }
    if (text === null) return {...barred, detail: 'its agent has given it no promotion score'};
    const [score, detail] = [scoreOf(text), `its promotion score is ${text}`];
    return score >= 0 ? {word: 'ready', detail, score} : {...barred, detail};
  }

  /**
   * The present or last primary, for a trial. Null where only the agent can tell which copy is the
   * newest: before the first promotion, and among several standbys of a primary that has failed.
   */
  #rival(act: Act<OcfResource>): NodeName | null {
    const roles = this.#agent.roles(act);
    if (roles.get(this.#node) !== 'Unpromoted') return null;
    const last = this.#lastPromoted();
    const isOnly = [...roles].every(
      ([node, role]) => role === 'Stopped' || node === last || node === this.#node,
    );
    const known = this.primary(act) ?? this.steppedDown(act);
    return known ?? (isOnly || last === this.#node ? last : null);
  }

  #lastPromoted(): NodeName | null {
    return (this.#agent.board.get(promotionKey)?.split(' ')[0] as NodeName | undefined) ?? null;
  }

  /** Names the last promotion. A primary that was found running has had no promotion. */
  get term(): string {
    return this.#agent.board.get(promotionKey) ?? 'adopted';
  }

  #restart({context, resource}: Act<OcfResource>): string {
    return `ha restart ${context.service.name} --rid ${resource.rid} --node ${this.#node}`;
  }
}

/** Not a number if the text is none. */
function scoreOf(text: string): number {
  return /^\+?INFINITY$/.test(text) ? scoreMax : Math.min(Number.parseInt(text, 10), scoreMax);
}
