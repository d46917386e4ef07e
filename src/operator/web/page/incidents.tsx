/** Lists the incidents, each of which expands into its steps, and each service's availability. */

import type {ComponentChildren, JSX} from 'preact';
import {useState} from 'preact/hooks';
import {
  availabilityText,
  awayText,
  baseText,
  muteText,
  periodDays,
  shareText,
  type Availability,
} from '../../status/history/availability.ts';
import type {Incident} from '../../status/history/incidents.ts';
import type {Moment} from '../../status/history/moments.ts';
import type {Past} from './past.ts';

export function Incidents({past}: {readonly past: Past}): JSX.Element {
  return (
    <section aria-labelledby="incidents-title">
      <h2 id="incidents-title">Incidents</h2>
      <div class="card">
        <IncidentList incidents={past.incidents} />
        {past.incidents.length === 0 && (
          <p class="hint">No incident was recorded in the last {periodDays} days.</p>
        )}
        {past.mute.length > 0 && <p class="hint">{muteText(past.mute)}</p>}
      </div>
    </section>
  );
}

function IncidentList({incidents}: {readonly incidents: readonly Incident[]}): JSX.Element {
  return (
    <Some all={incidents.toReversed()} first={5}>
      {({id, atMs, sentence, isPlanned, isOver, steps}) => (
        <li key={id} class="incident">
          <Fold inside={() => <Steps moments={steps} />}>
            <time dateTime={new Date(atMs).toISOString()}>{dayAndTime(atMs)}</time>
            <span class="sentence">{sentence}</span>
            <small class={isPlanned ? '' : isOver ? 'warn' : 'bad'}>
              {isPlanned ? 'planned' : isOver ? 'unplanned' : 'ongoing'}
            </small>
          </Fold>
        </li>
      )}
    </Some>
  );
}

function dayAndTime(ms: number): string {
  const date = new Date(ms);
  const isToday = date.toDateString() === new Date().toDateString();
  const day = isToday ? {} : ({month: 'short', day: 'numeric'} as const);
  return date.toLocaleString([], {...day, hour: '2-digit', minute: '2-digit', hourCycle: 'h23'});
}

export function Steps({moments}: {readonly moments: readonly Moment[]}): JSX.Element {
  return (
    <Some all={moments} first={25}>
      {({atMs, tone, title, because, proof, evidence}, index) => (
        <li key={index} class="step">
          <time dateTime={new Date(atMs).toISOString()} title={dayAndTime(atMs)}>
            {new Date(atMs).toLocaleTimeString([], {hourCycle: 'h23'})}
          </time>
          <b class={tone}>{title}</b>
          <div class="hint">
            <p>{because}</p>
            {proof !== null && <p>Based on: {proof}.</p>}
            {evidence.length > 0 && <p>Evidence: {evidence.join(', ')}</p>}
          </div>
        </li>
      )}
    </Some>
  );
}

export function Availabilities({past}: {readonly past: Past}): JSX.Element | null {
  const worstFirst = [...past.availability].sort(([, a], [, b]) => b.unplannedMs - a.unplannedMs);
  if (worstFirst.length === 0) return null;
  return (
    <section aria-labelledby="availability-title">
      <h2 id="availability-title">Availability in the last {periodDays} days</h2>
      <div class="card">
        <Some all={worstFirst} first={8}>
          {([name, one]) => (
            <li key={name} class="available">
              <Fold inside={() => <Outages availability={one} />}>
                <span>{name}</span>
                <span>
                  <strong>{shareText(one)}</strong> <small>{baseText(one)}</small>
                </span>
                <small>{awayText(one)}</small>
              </Fold>
            </li>
          )}
        </Some>
      </div>
    </section>
  );
}

export function Outages({availability}: {readonly availability: Availability}): JSX.Element {
  return (
    <div class="outages">
      <p class="hint">{availabilityText(availability)}</p>
      <IncidentList incidents={availability.incidents} />
    </div>
  );
}

interface FoldProps {
  readonly children: ComponentChildren;
  /** Called only while it is open. */
  readonly inside: () => JSX.Element;
}

export function Fold({children, inside}: FoldProps): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{children}</summary>
      {isOpen && inside()}
    </details>
  );
}

interface SomeProps<T> {
  readonly all: readonly T[];
  readonly first: number;
  readonly children: (one: T, index: number) => JSX.Element;
}

/** A list that shows its first rows, and more on request. */
function Some<T>({all, first, children}: SomeProps<T>): JSX.Element {
  const [shown, setShown] = useState(first);
  return (
    <ol class="rows">
      {all.slice(0, shown).map(children)}
      {all.length > shown && (
        <li class="more">
          <button type="button" onClick={() => setShown(shown * 4)}>
            Show more ({all.length - shown} remaining)
          </button>
        </li>
      )}
    </ol>
  );
}
