/** Plots the replication lag of each replica over the last few days. */

import type {JSX} from 'preact';
import {formatAge, formatDuration} from '../../../base/common/duration.ts';
import {lagSteps, type LagTrace} from '../../../base/common/lag-trace.ts';
import type {CopyStatus} from './status.ts';

interface CopiesProps {
  readonly copies: readonly CopyStatus[];
  readonly lags: readonly LagTrace[];
  readonly nowMs: number;
}

const stepsMax = 48;
const height = 28;

export function Copies({copies, lags, nowMs}: CopiesProps): JSX.Element | null {
  const rows = copies.flatMap(({service, rid, lags: known = []}) =>
    known.map((lag) => ({service, rid, ...lag})),
  );
  if (rows.length === 0) return null;
  return (
    <section aria-labelledby="copies-title">
      <h2 id="copies-title">Replicas</h2>
      <ul class="copies">
        {rows.map(({service, rid, node, ageMs, maxMs, fault}) => {
          const trace = lags.find(
            (one) => one.service === service && one.rid === rid && one.node === node,
          );
          const isLate = fault !== null || ageMs === null || ageMs > maxMs;
          return (
            <li key={`${service} ${rid} ${node}`} class={isLate ? 'bad' : ''}>
              <span class="name">
                {service} <small>{rid}</small>
              </span>
              <span>on {node}</span>
              <strong>
                {ageMs === null ? 'not replicated yet' : `data is ${formatAge(ageMs)} old`}
                {ageMs !== null && ageMs > maxMs && ', overdue'}
              </strong>
              <small>maximum age {formatDuration(maxMs)}</small>
              {trace !== undefined && <LagBars trace={trace} nowMs={nowMs} />}
              {fault !== null && <p>{fault}</p>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

function LagBars({trace, nowMs}: {readonly trace: LagTrace; readonly nowMs: number}): JSX.Element {
  const steps = lagSteps(trace.hours, {nowMs, stepsMax});
  const topMs = Math.max(trace.maxMs, ...steps.map(({worstMs}) => worstMs ?? 0)) * 1.1;
  const limitY = height - (trace.maxMs / topMs) * height;
  const since = steps[0] === undefined ? '' : formatAge(nowMs - steps[0].fromMs);
  return (
    <svg
      class="lag"
      viewBox={`0 0 ${stepsMax * 4} ${height}`}
      role="img"
      aria-label={`Replication lag during the last ${since}`}
    >
      {steps.map(({fromMs, worstMs}, index) => {
        const size = worstMs === null ? 0 : Math.max(1.5, (worstMs / topMs) * height);
        const x = (stepsMax - steps.length + index) * 4;
        const tone = (worstMs ?? 0) > trace.maxMs ? 'bad' : 'good';
        return <rect key={fromMs} class={tone} x={x} y={height - size} width="3" height={size} />;
      })}
      <line x1="0" x2={stepsMax * 4} y1={limitY} y2={limitY} />
    </svg>
  );
}
