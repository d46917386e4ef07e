/** Says who gave an order, when, why and until when. */

import type {FreezeInfo, DirectiveKind} from '../../state/saved-state.ts';
import type {DirectiveView} from '../../state/view-services.ts';

export function freezeSentence(freeze: FreezeInfo): string {
  const why = freeze.why === '' ? '' : `: ${freeze.why}`;
  const until =
    freeze.until === null ? 'until it is unfrozen' : `until ${shortInstant(freeze.until)}`;
  return `Frozen by ${freeze.by} at ${shortInstant(freeze.since)}, ${until}${why}.`;
}

const deeds: Readonly<Record<DirectiveKind, string>> = {
  'freeze': 'Frozen',
  'stop': 'Stopped',
  'drain': 'Drained',
  'keep': 'Left running',
  'confirm-dead': 'Confirmed dead',
};

/** The same for an order of the record. */
export function directiveSentence(directive: DirectiveView): string {
  if (directive.kind === 'freeze') return freezeSentence(directive);
  const why = directive.why === '' ? '' : `: ${directive.why}`;
  const until = directive.until === null ? '' : `, until ${shortInstant(directive.until)}`;
  return `${deeds[directive.kind]} by ${directive.by} at ${shortInstant(directive.since)}${until}${why}.`;
}

/** The sentences for the orders of one kind about a node, or with `node` null about the cluster. */
export function nodeSentences(
  {orders: directives = []}: {readonly orders?: readonly DirectiveView[]},
  kind: DirectiveKind,
  node: string | null,
): readonly string[] {
  const about = directives.filter((one) => one.kind === kind && one.node === node);
  return [...new Set(about.map(directiveSentence))];
}

/** Removes the fraction of a second from a time such as `2026-11-20T22:11:05.120Z`. */
function shortInstant(instant: string): string {
  return instant.replace(/\.\d+(?=Z|[+-])/, '');
}
