/**
 * Caches each node's status for a caller that runs many commands, such as `ha report`. Each node is
 * asked only once.
 */

import type {CallEnd} from '../../operator/control/io/client.ts';
import {partsOfView} from '../../operator/control/view-parts.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Result} from '../../base/common/result.ts';
import {viewOf} from './ask.ts';
import type {SeenView, ViewMemory, ViewQuestion} from '../terminal/seen-view.ts';

type Answer = Result<CallEnd>;
type PartOf = (question: Omit<ViewQuestion, 'node'>) => Answer;

export class HeardViews implements ViewMemory {
  readonly #heard = new Map<NodeName | null, Promise<PartOf>>();
  #last: Promise<SeenView | null> | null = null;

  async part({node, ...part}: ViewQuestion, askWhole: () => Promise<Answer>): Promise<Answer> {
    const known = this.#heard.get(node) ?? askWhole().then(partsOfAnswer);
    this.#heard.set(node, known);
    return (await known)(part);
  }

  last(read: () => Promise<SeenView | null>): Promise<SeenView | null> {
    this.#last ??= read();
    return this.#last;
  }
}

function partsOfAnswer(answer: Answer): PartOf {
  const view = answer.ok ? viewOf(answer.value) : null;
  if (!answer.ok || view === null) return () => answer;
  const part = partsOfView(view);
  return ({about, allAlarms}) => {
    if (about === undefined) return answer;
    const data = allAlarms === true ? {...part(about), alarms: view.alarms} : part(about);
    return {ok: true, value: {...answer.value, data}};
  };
}
