/**
 * Queries an array for its groups, its links, its identity and the login account's role. Status
 * checks that run at about the same time share one cached response. A decision to change a group
 * always queries the array again.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';
import type {CopyGroup} from '../rules/remote-copy.ts';
import {readGroups} from '../rules/read-groups.ts';
import {readLinks, type CopyLink} from '../rules/read-links.ts';
import {readSystem, readUserRole, type ArraySystem} from '../rules/read-system.ts';
import type {ArrayAccessor} from './array-client.ts';

export type Answer<Value> = Result<Value, string>;

/**
 * How long a response is cached, ms. Services that are probed at about the same time should share
 * one query, but the next round of probes should get fresh data.
 */
export const roundMs = 4_000;

export interface ArrayQuestions {
  readonly accessor: ArrayAccessor;
  /**
   * Returns the array's groups. A cached response is used if it is at most `maxAgeMs` old. Pass 0
   * to force a new query.
   */
  groups(maxAgeMs: number, signal: AbortSignal): Promise<Answer<readonly CopyGroup[]>>;
  links(signal: AbortSignal): Promise<Answer<readonly CopyLink[]>>;
  system(signal: AbortSignal): Promise<Answer<ArraySystem>>;
  /** Returns an account's role on the array. The role `super` may change groups. */
  role(username: string, signal: AbortSignal): Promise<Answer<string>>;
  /** Discards the cached answer. Call this after a change. */
  forget(): void;
}

interface Kept {
  readonly sinceMs: number;
  /**
   * The abort signal of the caller that started this query. Later callers wait for the same
   * response. If the query fails, they look at this signal to see whether the first caller aborted
   * it, and if so, they ask again.
   */
  readonly signal: AbortSignal;
  readonly answer: Promise<Answer<readonly CopyGroup[]>>;
}

/**
 * Creates the query functions for one array. Normally `only` is null, and the array is asked for
 * all its groups. A proxy may forbid such a query, so `only` can name a single group to ask for.
 */
export function arrayQuestions(
  accessor: ArrayAccessor,
  only: string | null = null,
): ArrayQuestions {
  let kept: Kept | null = null;
  const groupsQuestion = ['showrcopy', 'groups', ...(only === null ? [] : [only])];
  const text = (words: readonly string[], signal: AbortSignal): Promise<Answer<string>> =>
    textOf(accessor, words, signal);
  const askGroups = (signal: AbortSignal): Kept['answer'] => {
    const answer = text(groupsQuestion, signal).then((said) =>
      said.ok ? readGroups(said.value) : said,
    );
    const own = {sinceMs: performance.now(), signal, answer};
    kept = own;
    void answer.then((read) => {
      // A failed answer is not cached, so the next caller queries again.
      if (!read.ok && kept === own) kept = null;
    });
    return answer;
  };
  const groups: ArrayQuestions['groups'] = async (maxAgeMs, signal) => {
    const shared = kept;
    if (maxAgeMs === 0 || shared === null) return askGroups(signal);
    if (performance.now() - shared.sinceMs > maxAgeMs) return askGroups(signal);
    const read = await shared.answer;
    const isCancelled = !read.ok && shared.signal.aborted && !signal.aborted;
    return isCancelled ? groups(maxAgeMs, signal) : read;
  };
  return {
    accessor,
    groups,
    async links(signal) {
      const said = await text(['showrcopy', 'links'], signal);
      return said.ok ? readLinks(said.value) : said;
    },
    async system(signal) {
      const said = await text(['showsys'], signal);
      return said.ok ? readSystem(said.value) : said;
    },
    async role(username, signal) {
      const said = await text(['showuser'], signal);
      return said.ok ? readUserRole(said.value, username) : said;
    },
    forget() {
      kept = null;
    },
  };
}

/** Sends a query and returns its output. If the query succeeds, its stderr is ignored. */
async function textOf(
  accessor: ArrayAccessor,
  words: readonly string[],
  signal: AbortSignal,
): Promise<Answer<string>> {
  const {questionMs: deadlineMs} = accessor.config;
  const reply = await accessor.ask(words, {deadlineMs, signal, table: true});
  if (reply.kind !== 'answered') return err(reply.why);
  if (reply.code === 0) return ok(reply.stdout);
  const said = lastLineOf(reply.stderr) || lastLineOf(reply.stdout);
  return err(`${words.join(' ')} exited with ${reply.code}${said === '' ? '' : `: ${said}`}`);
}

/** Returns the last line that an array printed, shortened for an error message. */
export function lastLineOf(text: string): string {
  const lines = text.split('\n').map((line) => line.replaceAll(/\p{Cc}/gu, ' ').trim());
  return (lines.findLast((line) => line !== '') ?? '').slice(0, 200);
}
