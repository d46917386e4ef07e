/**
 * Lists the cluster's problems and the commands that resolve them, as at the end of `ha status`.
 */

import type {JSX} from 'preact';
import {useState} from 'preact/hooks';
import {formatAge} from '../../../base/common/duration.ts';
import {plural} from '../../../base/common/plural.ts';
import type {Problem} from './status.ts';

/** At most this many problems are shown, so that the service table below them stays visible. */
const shownMax = 3;

export function Problems({problems}: {readonly problems: readonly Problem[]}): JSX.Element | null {
  const [isWhole, setWhole] = useState(false);
  if (problems.length === 0) return null;
  const shown = isWhole ? problems : problems.slice(0, shownMax);
  const rest = problems.length - shown.length;
  return (
    <section class="problems" aria-label="Problems">
      {shown.map((problem) => (
        <Article key={problem.title} problem={problem} />
      ))}
      {rest > 0 && (
        <button type="button" onClick={() => setWhole(true)}>
          Show {plural(rest, 'more problem')}
        </button>
      )}
    </section>
  );
}

function Article({problem}: {readonly problem: Problem}): JSX.Element {
  const {severity, title, ageMs, sentences, commands} = problem;
  return (
    <article class={severity}>
      <h3>
        {title} <small>{ageMs ? `${severity}, for ${formatAge(ageMs)}` : severity}</small>
      </h3>
      {sentences.map((sentence) => (
        <p key={sentence}>{sentence}</p>
      ))}
      <ul>
        {commands.map(({command, onlyIf}) => (
          <li key={command} class={onlyIf === null ? '' : 'careful'}>
            {onlyIf !== null && <p>{onlyIf}</p>}
            <code>{command}</code>
          </li>
        ))}
      </ul>
    </article>
  );
}
