/** Shows which node ran which service in the last few hours, and all events of that time. */

import type {JSX} from 'preact';
import {useMemo, useState} from 'preact/hooks';
import {formatAge} from '../../../base/common/duration.ts';
import {plural} from '../../../base/common/plural.ts';
import {momentsOf, type Moment} from '../../status/history/moments.ts';
import {
  inDrawingOrder,
  lanesOf,
  usefulHours,
  type Stretch,
} from '../../status/history/stretches.ts';
import {Fold, Steps} from './incidents.tsx';
import type {Past} from './past.ts';

const hourMs = 3_600_000;
const shortHours = 5 / 60;
const spans = [
  [shortHours, '5 min'],
  [1, '1 hour'],
  [6, '6 hours'],
  [24, '1 day'],
  [168, '1 week'],
] as const;
const colourCount = 8;
const lanesMax = 20;
/** If there are more services than this, the timeline shows only those that have moved. */
const calmMax = 8;

interface TimeLineProps {
  readonly past: Past;
  readonly nodes: readonly string[];
  readonly nowMs: number;
}

export function TimeLine({past: {records, stretches}, nodes, nowMs}: TimeLineProps): JSX.Element {
  const [chosen, setHours] = useState<number | null>(null);
  const isNew = Date.parse(records[0]?.at ?? '') > nowMs - shortHours * hourMs;
  const hours = chosen ?? (isNew ? shortHours : usefulHours(records, nowMs));
  const fromMs = nowMs - hours * hourMs;
  const moments = useMemo(() => momentsOf(records), [records]);
  const recent = moments.filter(({atMs}) => atMs >= fromMs);
  return (
    <section aria-labelledby="time-title">
      <h2 id="time-title">Timeline</h2>
      <div class="spans" role="group" aria-label="Period to show">
        {spans.map(([span, name]) => (
          <button
            key={span}
            type="button"
            aria-pressed={span === hours}
            onClick={() => setHours(span)}
          >
            {name}
          </button>
        ))}
      </div>
      <div class="card">
        <Lanes {...{stretches, recent, fromMs, toMs: nowMs, nodes}} />
        <Fold inside={() => <Steps moments={recent.toReversed()} />}>
          All events in this period ({recent.length})
        </Fold>
      </div>
    </section>
  );
}

interface LanesProps {
  readonly stretches: readonly Stretch[];
  readonly recent: readonly Moment[];
  readonly fromMs: number;
  readonly toMs: number;
  readonly nodes: readonly string[];
}

function Lanes({stretches, recent, fromMs, toMs, nodes}: LanesProps): JSX.Element {
  const lanes = lanesOf(stretches.filter((one) => one.toMs >= fromMs));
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
              <Bar key={`${one.node} ${one.activity} ${one.fromMs}`} {...{one, place, nodes}} />
            ))}
            {recent
              .filter((moment) => moment.tone === 'bad')
              .filter((one) => [one.service, `${one.service}@${one.node}`].includes(service))
              .map(({atMs, title}) => (
                <i key={atMs} style={{left: place(atMs)}} title={title} />
              ))}
          </div>
        </div>
      ))}
      <Axis fromMs={fromMs} toMs={toMs} />
      <Legend nodes={nodes} />
      {moved.length > lanesMax && (
        <p class="hint">Not shown: {plural(moved.length - lanesMax, 'more service')} that moved.</p>
      )}
      {lanes.size > calmMax && calm.length > 0 && (
        <p class="hint">{plural(calm.length, 'service')} did not move in this period.</p>
      )}
    </div>
  );
}

/** A bar that is too short for the name of its node has only the colour. */
function Legend({nodes}: Pick<LanesProps, 'nodes'>): JSX.Element {
  const entries = [
    ...nodes.map((node, index) => [`node${index % colourCount}`, `running on ${node}`]),
    ['changes', 'starting or stopping'],
    ['down', 'down or failed'],
    ['unknown', 'state unknown'],
  ];
  return (
    <p class="legend hint">
      {entries.map(([look, text]) => (
        <span key={text}>
          <i class={`bar ${look}`} /> {text}
        </span>
      ))}
    </p>
  );
}

const verbs = {
  runs: 'was running on',
  changes: 'was starting or stopping on',
  failed: 'failed on',
  unknown: 'may have been running on',
  down: 'went down on',
} as const;

interface BarProps {
  readonly one: Stretch;
  readonly place: (ms: number) => string;
  readonly nodes: readonly string[];
}

function Bar({one, place, nodes}: BarProps): JSX.Element {
  const {service, node, activity, fromMs, toMs} = one;
  const at = `from ${clock(fromMs)} to ${clock(toMs)}`;
  const left = place(fromMs);
  const width = `calc(${place(toMs)} - ${left})`;
  return (
    <span
      class={`bar ${activity} node${nodes.indexOf(node) % colourCount}`}
      style={{left, width}}
      title={`${service} ${verbs[activity]} ${node}, ${at}, ${formatAge(toMs - fromMs)}`}
    >
      {activity === 'runs' && <span>{node}</span>}
      {activity === 'down' && <span>down</span>}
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
