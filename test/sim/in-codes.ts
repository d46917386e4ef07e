/** The wording of the transcripts in test/scenarios: codes and values, and no sentence. */

import type {RecordEntry} from '../../src/state/effects.ts';
import {serviceStates} from '../../src/base/common/words.ts';
import type {Turn} from '../../src/tools/sim/observer.ts';
import type {Wording} from '../../src/tools/sim/transcript.ts';

export const inCodes: Wording = (effect, turn) => {
  switch (effect.type) {
    case 'record':
      return recordLine(effect.entry, turn);
    case 'run-plan':
      return `${effect.plan.service} run ${effect.plan.kind}`;
    case 'reply':
      return `answers ${effect.answer.exit}${named(effect.answer.text, turn)}`;
    default:
      return null;
  }
};

function recordLine({kind, service, cause, data}: RecordEntry, turn: Turn): string | null {
  const value = (key: string): string => String(data[key]);
  const values = (...keys: readonly string[]): string =>
    keys.map((key) => (key in data ? ` ${key}=${value(key)}` : '')).join('');
  const change = `${value('from')} -> ${value('to')}  ${cause.reason}`;
  switch (kind) {
    case 'transition':
      return `${service} ${change}${values('epoch')}${named(cause.detail, turn)}`;
    case 'verdict':
      return (
        `${service} verdict ${value('proof')} over ${value('over')}  ${cause.reason}` +
        values('clauses')
      );
    case 'peer':
      return 'to' in data ? `${value('peer')} ${change}` : null;
    case 'alarm': {
      const name = 'code' in data ? value('code') : cause.reason;
      const alarm = `alarm ${name}${service === null ? '' : ` of ${service}`}`;
      if (data['raised'] === false) return `${alarm} over`;
      return `${alarm}${values('because', 'state')}${named(cause.detail, turn, service)}`;
    }
    case 'config':
      return cause.reason === 'config-proposed' ? 'files proposed' : 'files in force';
    case 'stall':
      return `${cause.reason}${values('lateMs')}`;
    case 'fence':
      return `${cause.reason} ${value('over')}${values('attempt', 'automatic', 'level')}`;
    default:
      return null;
  }
}

/**
 * What a sentence names, once each and sorted: nodes, services, states, proofs, sections of the
 * configuration, and the verbs of commands to type.
 */
function named(sentence: string, {engine}: Turn, except: string | null = null): string {
  const services = engine.config.services.map(({name}) => name).filter((name) => name !== except);
  const kinds = ['node\\d+', 'P\\d', '\\w+#\\w+', 'ha [a-z-]+', ...serviceStates, ...services];
  const found = new Set(sentence.match(new RegExp(`\\b(?:${kinds.join('|')})\\b`, 'g')));
  return found.size === 0 ? '' : ` [${[...found].toSorted().join(', ')}]`;
}
