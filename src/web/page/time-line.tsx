/** Shows which node ran which service in the last few hours, and the decisions behind each move. */

import type {JSX} from 'preact';
import {useMemo, useState} from 'preact/hooks';
import {formatAge} from '../../kernel/duration.ts';
import {momentsOf, type Moment} from '../../status/history/moments.ts';
import {
  inDrawingOrder,
  stretchesOf,
  usefulHours,
  type Present,
  type Stretch,
} from '../../status/history/stretches.ts';
import type {Sight} from './feed.ts';
import type {Status} from './status.ts';

const hourMs = 3_600_000;
const spans = [1, 6, 24, 168] as const;
const spanNames = {1: '1 hour', 6: '6 hours', 24: '1 day', 168: '1 week'} as const;
const lanesMax = 20;
/** If there are more services than this, the timeline shows only those that have moved. */
const calmMax = 8;
const momentsShown = 12;

interface TimeLineProps {
  readonly sight: Sight;
  readonly status: Status;
  readonly nowMs: number;
  readonly explain: (moment: Moment) => void;
}

export function TimeLine({sight, status, nowMs, explain}: TimeLineProps): JSX.Element {
  const [chosen, setHours] = useState<(typeof spans)[number] | null>(null);
  const hours = chosen ?? usefulHours(sight.records, nowMs);
  const fromMs = nowMs - hours * hourMs;
  const stretches = useMemo(
    () => stretchesOf(sight.records, presentOf(status)),
    [sight.records, status],
  );
  const moments = useMemo(() => momentsOf(sight.records), [sight.records]);
  const recent = moments.filter(({atMs}) => atMs >= fromMs);
  return (
    <section aria-labelledby="time-title">
      <h2 id="time-title">Last hours</h2>
      <div class="spans" role="group" aria-label="Period to show">
        {spans.map((span) => (
          <button
            key={span}
            type="button"
            aria-pressed={span === hours}
            onClick={() => setHours(span)}
          >
            {spanNames[span]}
          </button>
        ))}
      </div>
      <Lanes {...{stretches, recent, fromMs, toMs: nowMs, nodes: Object.keys(status.nodes)}} />
      {sight.mute.length > 0 && (
        <p class="hint">
          The journal of {sight.mute.join(' and ')} can not be read now, so some events are missing.
        </p>
      )}
      <Moments moments={recent} explain={explain} />
    </section>
  );
}

function presentOf({at, nodes, services}: Status): Present {
  const ms = (text: string | null | undefined): number | null => (text ? Date.parse(text) : null);
  const isGone = (state: string): boolean => ['silent', 'dead', 'left'].includes(state);
  const atMs = Date.parse(at);
  const gone = Object.entries(nodes).filter(([, {state}]) => isGone(state));
  return {
    atMs,
    silent: new Map(gone.map(([name, {since}]) => [name, ms(since) ?? atMs])),
    instances: Object.entries(services).flatMap(([service, {instances}]) =>
      Object.entries(instances).map(([node, {state, since}]) => ({
        service,
        node,
        state,
        sinceMs: ms(since),
      })),
    ),
  };
}

interface LanesProps {
  readonly stretches: readonly Stretch[];
  readonly recent: readonly Moment[];
  readonly fromMs: number;
  readonly toMs: number;
  readonly nodes: readonly string[];
}

function Lanes({stretches, recent, fromMs, toMs, nodes}: LanesProps): JSX.Element {
  const lanes = new Map<string, Stretch[]>();
  for (const stretch of stretches) {
    if (stretch.toMs < fromMs) continue;
    lanes.set(stretch.service, [...(lanes.get(stretch.service) ?? []), stretch]);
  }
  const moved = [...lanes].filter(([, own]) => own.length > 1);
  const calm = [...lanes].filter(([, own]) => own.length <= 1);
  const shown = [...moved, ...(lanes.size > calmMax ? [] : calm)].slice(0, lanesMax);
  const place = (ms: number): string =>
    `${(100 * (Math.min(toMs, Math.max(fromMs, ms)) - fromMs)) / (toMs - fromMs)}%`;
  return (
    <div class="lanes">
      {shown.map(([service, own]) => (
        <div key={service} class="lane">
          <span class="name">{service}</span>
          <div class="track">
            {inDrawingOrder(own).map((one) => (
              <Bar key={`${one.node} ${one.fromMs}`} {...{one, place, nodes}} />
            ))}
            {recent
              .filter((moment) => moment.service === service && moment.tone === 'bad')
              .map(({atMs, title}) => (
                <i key={atMs} style={{left: place(atMs)}} title={title} />
              ))}
          </div>
        </div>
      ))}
      <Axis fromMs={fromMs} toMs={toMs} />
      {moved.length > lanesMax && (
        <p class="hint">and {moved.length - lanesMax} more services that moved</p>
      )}
      {lanes.size > calmMax && calm.length > 0 && (
        <p class="hint">{calm.length} services did not move in this time.</p>
      )}
    </div>
  );
}

const verbs = {
  runs: 'runs on',
  changes: 'starts or stops on',
  failed: 'failed on',
  unknown: 'may run on',
} as const;

interface BarProps {
  readonly one: Stretch;
  readonly place: (ms: number) => string;
  readonly nodes: readonly string[];
}

function Bar({one, place, nodes}: BarProps): JSX.Element {
  const {service, node, activity, state, fromMs, toMs} = one;
  const at = `from ${clock(fromMs)} to ${clock(toMs)}`;
  const left = place(fromMs);
  const width = `calc(${place(toMs)} - ${left})`;
  return (
    <span
      class={`bar ${activity} node${nodes.indexOf(node) % 4}`}
      style={{left, width}}
      title={`${service} ${verbs[activity]} ${node} (${state}) ${at}, ${formatAge(toMs - fromMs)}`}
    >
      {activity === 'runs' ? node : activity === 'unknown' ? `${node}?` : ''}
    </span>
  );
}

function Axis({fromMs, toMs}: Pick<LanesProps, 'fromMs' | 'toMs'>): JSX.Element {
  const parts = [0, 0.25, 0.5, 0.75, 1];
  return (
    <div class="lane axis" aria-hidden="true">
      <span class="name" />
      <div class="track">
        {parts.map((part) => (
          <span key={part} style={{left: `${part * 100}%`}}>
            {part === 1
              ? 'now'
              : clock(fromMs + part * (toMs - fromMs), toMs - fromMs > 86_400_000)}
          </span>
        ))}
      </div>
    </div>
  );
}

function clock(ms: number, withDay = false): string {
  const day = withDay ? {weekday: 'short' as const} : {};
  return new Date(ms).toLocaleTimeString([], {
    ...day,
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
  });
}

function Moments({
  moments,
  explain,
}: {
  readonly moments: readonly Moment[];
  readonly explain: (moment: Moment) => void;
}): JSX.Element {
  const [shown, setShown] = useState(momentsShown);
  const newest = moments.slice(-shown).toReversed();
  return (
    <ol class="moments">
      {newest.map((moment) => (
        <li key={`${moment.atMs} ${moment.node} ${moment.title}`}>
          <button type="button" class={`tone-${moment.tone}`} onClick={() => explain(moment)}>
            <time dateTime={new Date(moment.atMs).toISOString()}>
              {new Date(moment.atMs).toLocaleTimeString([], {hourCycle: 'h23'})}
            </time>
            <b>{moment.title}</b>
            <span>{moment.because}</span>
            <small>{moment.proof ?? ''}</small>
          </button>
        </li>
      ))}
      {newest.length === 0 && <li class="hint">Nothing happened in this time.</li>}
      {moments.length > shown && (
        <li>
          <button type="button" class="more" onClick={() => setShown(shown * 4)}>
            Show earlier ones ({moments.length - shown})
          </button>
        </li>
      )}
    </ol>
  );
}
