/** Masks the values of a container's environment, whatever their names are. */

import {mayBeSecret} from '../../../base/common/secret-names.ts';
import {withoutSecrets} from '../../../base/host/output.ts';
import type {ImageContainer} from './type.ts';

/** Splits a word that sets a variable to a value that must be masked. Null for any other word. */
function assignmentIn(word: string, previous = ''): {head: string; value: string} | null {
  const form = /^(?:-e|--env)$/.test(previous)
    ? /^(([^=]+)=)(.+)$/s
    : /^((?:--env=|-e=?)([^=]+)=)(.+)$/s;
  const [, head, name = '', value = ''] = form.exec(word) ?? [];
  return head !== undefined && mayBeSecret(name, value) ? {head, value} : null;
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
