/**
 * The daemon parses no configuration. A child process reads and checks the files, and hands back
 * data. So neither a large configuration nor a file system that hangs can delay a heartbeat.
 *
 * The build names the child's file after a hash of its content. After an upgrade it is either the
 * one that fits this daemon, or missing.
 */

import {getCompileCacheDir} from 'node:module';
import {dirname} from 'node:path';
import {isDeepStrictEqual} from 'node:util';
import {deserialize, serialize} from 'node:v8';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {programUrl, startHelper, type Helper} from '../../base/host/start-helper.ts';
import {deepFreeze} from '../../config/deep-freeze.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {upgradeRemedy, type StartFailure} from '../process/start-failure.ts';
import type {Reading, Source} from './reading.ts';

/** The answer comes in pieces, so that the event loop runs between them. */
export type Piece = {readonly service: ServiceConfig} | {readonly rest: Reading};

export interface ReaderOptions {
  /**
   * Its services are kept if they have not changed. What the daemon has found out about a service,
   * such as its readiness, lasts as long as that object.
   */
  readonly before?: ClusterConfig;
  /** Compared with the services of this node. Default: the same. */
  readonly priority?: 'urgent' | 'background';
  readonly signal?: AbortSignal;
  /** A child that was started earlier, with its own `before` and `priority`. */
  readonly started?: Reader | undefined;
}

/** A child that loads its code, and then waits to be told what to read. */
export interface Reader extends Pick<Helper, 'tell' | 'kill'> {
  /** The reading, or why there is none. */
  readonly answer: Promise<Reading | string>;
}

/** The child limits each of its reads. This limit is for a child that hangs all the same. */
const answerMsMax = 120_000;
/** As bin/ha starts the daemon. */
const flags = ['--max-old-space-size=768', '--disable-sigusr1'];
const threads = '16';

export function startReader({before, priority}: ReaderOptions): Reader {
  const {promise: answer, resolve} = Promise.withResolvers<Reading | string>();
  const cache = getCompileCacheDir();
  try {
    const child = startHelper({
      script: programUrl(new URL('./reader-process.js', import.meta.url)),
      flags,
      argument: priority ?? '',
      environment: {UV_THREADPOOL_SIZE: threads, NODE_COMPILE_CACHE: cache && dirname(cache)},
      ...(priority === 'urgent' && {isUrgent: true}),
      onText: collector(before, resolve),
      onEnd: resolve,
    });
    return {...child, answer};
  } catch (error) {
    resolve(String(error));
    return {tell: () => undefined, kill: () => undefined, answer};
  }
}

/** Never rejects. An error says that the child gave no answer, and nothing about the files. */
export async function readInChild(
  source: Source,
  options: ReaderOptions = {},
): Promise<Result<Reading, StartFailure>> {
  const child = options.started ?? startReader(options);
  child.tell(`${serialize(source).toString('base64')}\n`);
  const late = `no response within ${answerMsMax} ms`;
  const end = await Deadline.in(answerMsMax).race(child.answer, late, options.signal);
  child.kill();
  if (typeof end !== 'string') return ok(end);
  const remedy = end.includes('Cannot find module')
    ? upgradeRemedy
    : ['Check that this node has free memory and can start processes, and try again.'];
  const lines = [`the process that reads the configuration has failed: ${end}`, ...remedy];
  return err({exit: exitCodes.failed, lines});
}

/** Returns a function that takes the child's output. `done` gets the reading, or a fault. */
function collector(
  before: ClusterConfig | undefined,
  done: (end: Reading | string) => void,
): (text: string) => void {
  const known = new Map(before?.services.map((one) => [one.name, one]));
  const services: ServiceConfig[] = [];
  const take = (piece: Piece): void => {
    if ('service' in piece) {
      const old = known.get(piece.service.name);
      services.push(isDeepStrictEqual(old, piece.service) ? old! : deepFreeze(piece.service));
    } else {
      const {config} = piece.rest;
      done({...piece.rest, config: config && deepFreeze({...config, services})});
    }
  };
  let begun = '';
  return (text) => {
    const lines = text.split('\n');
    lines[0] = begun + lines[0]!;
    begun = lines.pop()!;
    try {
      for (const line of lines) take(deserialize(Buffer.from(line, 'base64')) as Piece);
    } catch (error) {
      done(`its response cannot be parsed: ${String(error)}`);
    }
  };
}
