/**
 * Masks the values of a container's environment. An image chooses the names of its variables, so a
 * name such as `DSN` does not show whether the value is a secret. All values are therefore masked,
 * except for trivial ones, which would also match unrelated text.
 */

import {isHiddenName} from '../../../base/common/secret-names.ts';
import {withoutSecrets} from '../../../base/host/output.ts';
import type {ImageContainer} from './type.ts';

/** A shorter value is masked only if its variable's name suggests a secret. */
const charsMin = 6;
const commonWords = new Set([
  ...'0 1 yes no on off true false none null auto default enabled disabled localhost'.split(' '),
  ...'trace debug verbose info notice warn warning error production development'.split(' '),
]);
/** Upper case is left out, because a random key in base64 may also begin with a slash. */
const path = /^\/[a-z0-9_./-]*$/;

/** Splits a word that sets a variable to a value that must be masked. Null for any other word. */
function assignmentIn(word: string, previous = ''): {head: string; value: string} | null {
  const form = /^(?:-e|--env)$/.test(previous)
    ? /^(([^=]+)=)(.+)$/s
    : /^((?:--env=|-e=?)([^=]+)=)(.+)$/s;
  const [, head, name = '', value = ''] = form.exec(word) ?? [];
  if (head === undefined || commonWords.has(value.toLowerCase()) || path.test(value)) return null;
  return value.length >= charsMin || isHiddenName(name) ? {head, value} : null;
}

/** The values from `environment` and `run_args` that must not appear in quoted output. */
export function hiddenValues({options}: Pick<ImageContainer, 'options'>): readonly string[] {
  return options.flatMap((word, at) => assignmentIn(word, options[at - 1])?.value ?? []);
}

/** The `run` command of the container as it may be shown. */
export function maskedRun(container: ImageContainer, argv: readonly string[]): readonly string[] {
  const commandAt = argv.length - container.command.length;
  const hidden = hiddenValues(container);
  return argv.map((word, at) => {
    if (at >= commandAt) return withoutSecrets(word, hidden);
    const assignment = assignmentIn(word, argv[at - 1]);
    return assignment === null ? word : `${assignment.head}***`;
  });
}
