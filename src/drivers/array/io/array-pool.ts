/** Keeps one connection per array of the current configuration. All callers share it. */

import type {ArrayConfig} from '../config/array.ts';
import {createArrayClient, type ArrayAccessor} from './array-client.ts';
import {arrayQuestions, type ArrayQuestions} from './array-questions.ts';

/**
 * Identifies on whose behalf a command is sent. An array proxy needs this, because it allows
 * different commands for each service.
 */
export interface Asking {
  readonly service: string;
  readonly group: string;
}

export interface ArrayPool {
  /** Returns the connection to an array. Null if the configuration has no such array. */
  get(name: string, asking: Asking): ArrayQuestions | null;
  close(): void;
}

export interface ArrayPoolOptions {
  readonly find: (name: string) => ArrayConfig | null;
  readonly connect?: (config: ArrayConfig, how: {readonly service: string}) => ArrayAccessor;
}

export function createArrayPool({find, connect = createArrayClient}: ArrayPoolOptions): ArrayPool {
  const open = new Map<string, {readonly written: string; readonly questions: ArrayQuestions}>();
  return {
    get(name, {service, group}) {
      const config = find(name);
      const byProxy = config?.access.method === 'proxy';
      // A direct connection to an array is shared by all callers. A connection through a proxy is
      // specific to one service and group, because the proxy's rules are per service.
      const key = byProxy ? [name, service, group].join('\n') : name;
      const known = open.get(key);
      // Reuse the connection unless its access settings or its timeout have changed.
      const written = config === null ? '' : JSON.stringify([config.access, config.questionMs]);
      if (known !== undefined && known.written === written) return known.questions;
      // The settings have changed, so drop the old connection. Commands that are still running on
      // it can finish, because `close` only ends idle sessions.
      known?.questions.accessor.close();
      open.delete(key);
      if (config === null) return null;
      const questions = arrayQuestions(connect(config, {service}), byProxy ? group : null);
      open.set(key, {written, questions});
      return questions;
    },
    close() {
      for (const {questions} of open.values()) questions.accessor.close();
      open.clear();
    },
  };
}
