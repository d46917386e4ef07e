/**
 * Safety rule S8: forged packets must not affect any decision. The check compares the engine's
 * knowledge of its peers before and after it receives a forged packet.
 */

import {view, type Engine} from '../../../engine/index.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Observer} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Report} from './rule.ts';

export class Authenticity implements Observer {
  readonly #report: Report;
  #before = '';

  constructor(report: Report) {
    this.#report = report;
  }

  onForgery(node: NodeName, engine: Engine, moment: 'before' | 'after'): void {
    const digest = digestOf(engine);
    if (moment === 'after') noteJudged('S8');
    if (moment === 'before') this.#before = digest;
    else if (digest !== this.#before) {
      const text = `forged data changed the state of this daemon: ${this.#before} -> ${digest}`;
      this.#report({rule: 'S8', node, service: null, text, kind: 'forged'});
    }
  }
}

function digestOf(engine: Engine): string {
  const {nodes, services} = view(engine, engine.nowMs);
  return JSON.stringify({
    nodes: nodes.map(({name, incarnation, leaving, keeping, frozen, drained}) => [
      name,
      incarnation,
      leaving,
      keeping,
      frozen,
      drained,
    ]),
    services: services.map(({instances}) =>
      instances.map(({state, epoch, owner}) => [state, epoch, owner]),
    ),
  });
}
