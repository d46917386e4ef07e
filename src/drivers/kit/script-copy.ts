/** What a script that keeps copies of the data is told, and how it answers: `copy: KEY=VALUE`. */

import type {ProbeOutcome} from '../../failover/types.ts';
import {copyReadiness} from '../../base/common/copy-readiness.ts';
import {nodeName} from '../../base/common/ids.ts';
import {weakestOf, type CopyOrigin, type Readiness} from '../../base/common/readiness.ts';
import {printable} from '../../base/host/output.ts';
import type {ActContext} from './context.ts';
import {traitsOf} from '../traits.ts';

const prefix = 'copy: ';
const quotedCharsMax = 100;
const originField = /^(?:writer=\w[\w.-]{0,62}|(?:whole|diverged)=(?:yes|no)|lacks=\d{1,15})$/;

export function copyVariables(context: ActContext): Readonly<Record<string, string>> {
  const {service, alone = false, forced = false, gone = []} = context;
  if (!service.resources.some((one) => traitsOf(one).keepsCopy?.(one) === true)) return {};
  const isAlone = alone || gone.length === service.nodes.length - 1;
  return {...(isAlone && {HA_ALONE: '1'}), ...(forced && {HA_FORCE: '1'})};
}

/** The words of the last such line, or null if there is none, and the other lines. */
export function readCopyLine(output: string): {fields: readonly string[] | null; rest: string} {
  const lines = output.split('\n');
  const line = lines.findLast((one) => one.startsWith(prefix));
  return {
    fields: line?.slice(prefix.length).trim().split(/\s+/) ?? null,
    rest: lines.filter((one) => !one.startsWith(prefix)).join('\n'),
  };
}

/** Adds what `check` has said about the other copies. A line that is not understood is `behind`. */
export function withOthers(seen: ProbeOutcome, output: string): ProbeOutcome {
  const {fields} = readCopyLine(output);
  if (fields === null) return seen;
  if (fields.join(' ') !== 'others=whole') return {...seen, behind: true};
  return seen.state === 'up' ? {...seen, shared: true} : seen;
}

/** Adds what `ready` has said about this copy. Its own sentence stays, unless the copy is worse. */
export function withOrigin(said: Readiness, fields: readonly string[]): Readiness {
  const wrong = fields.find((one) => !originField.test(one));
  if (wrong !== undefined) {
    const detail = `"${printable(wrong, quotedCharsMax)}" in its line "copy:" is not understood`;
    return {word: weakestOf([said, {word: 'unknown'}])!.word, detail};
  }
  const copy = originOf(new Map(fields.map((one) => one.split('=') as [string, string])));
  const judged = copyReadiness(copy, said.word === 'not-ready' ? 'cut' : 'flowing');
  const own = {...said, detail: said.detail || judged.detail, copy};
  return weakestOf([own, judged]) ?? own;
}

function originOf(values: ReadonlyMap<string, string>): CopyOrigin {
  const [writer, whole, lacks] = ['writer', 'whole', 'lacks'].map((key) => values.get(key));
  return {
    writer: writer === undefined ? null : nodeName(writer),
    isWhole: whole === undefined ? null : whole === 'yes',
    lacks: lacks === undefined ? null : {bytes: Number(lacks)},
    ...(values.get('diverged') === 'yes' && {isDiverged: true}),
  };
}
