/**
 * Asks the command of the key `ready` whether its resource could start on this node. Exit code 0
 * means ready, 1 not ready, and 2 behind. The last line of its output says why.
 */

import {weakestOf} from '../../base/common/readiness.ts';
import {actOf, call, lastLine, pathReady, programReady, sentence, unknown} from '../kit.ts';
import type {Act, Driver, DriverHost, Ran, Readiness, ResourceConfig} from '../kit.ts';
import {wordsBefore} from '../../base/host/run-as.ts';
import {readCopyLine, withOrigin} from '../kit/script-copy.ts';
import {storedVariables, withStored} from '../kit/stored.ts';

interface ReadyAct extends Act {
  readonly argv: readonly string[];
}

const wordsByCode = ['ready', 'not-ready', 'behind'] as const;
const detailCharsMax = 300;

/** The command is asked only if the driver itself has found no obstacle. */
export function withReadyAction(host: DriverHost, driver: Driver, config: ResourceConfig): Driver {
  const argv = config.readyCommand;
  if (argv === undefined) return driver;
  return {
    ...driver,
    async ready(resource, context) {
      const act = actOf(host, resource, context);
      const own = await driver.ready(resource, context);
      if (own.word === 'not-ready') return own;
      const said = await ask({...act, argv});
      return weakestOf([said, own]) ?? said;
    },
  };
}

async function ask(act: ReadyAct): Promise<Readiness> {
  const {resource, argv} = act;
  const app = 'runAs' in resource ? resource : null;
  const program = await programReady(act, argv[0] ?? '');
  if (program.word === 'n/a') return program;
  // A working directory that only the start provides must not keep the command from being asked.
  const cwd = app?.runAs.cwd ?? null;
  const isThere = cwd !== null && (await pathReady(act, cwd, 'folder')).word === 'ready';
  const runAs = app === null ? null : {...app.runAs, cwd: isThere ? cwd : null};
  const before = runAs === null ? null : await wordsBefore(runAs, act.context);
  if (before?.ok === false) return unknown(before.error);
  const stored = await storedVariables(app ?? {}, act.context);
  if (stored.fault !== null) return unknown(stored.fault);

  const result = await call({
    ...act,
    ...withStored(app?.runAs.environment ?? new Map(), stored),
    action: 'status',
    name: 'ready',
    before: before?.value ?? [],
  });
  return judge(argv[0] ?? '', result);
}

/** Text in another encoding has a few bytes that are no UTF-8, but no NUL. */
function isBinary(output: string): boolean {
  return output.includes('\0') || output.split('\uFFFD').length - 1 > output.length / 4;
}

function judge(program: string, result: Ran): Readiness {
  const word = result.kind === 'exited' ? wordsByCode[result.code ?? -1] : undefined;
  if (word === undefined) return unknown(sentence(program, result));
  const {fields, rest} = readCopyLine(result.stdout);
  const line = lastLine(rest, detailCharsMax) || lastLine(result.stderr, detailCharsMax);
  const said = isBinary(rest)
    ? `${program}: exit code ${result.code}, with output that is no text`
    : line;
  if (fields !== null) return withOrigin({word, detail: said}, fields);
  return {word, detail: said || `${program}: exit code ${result.code}`};
}
