/** The first line of `ha status` in large letters, so that it can be read from a distance. */

import type {JSX} from 'preact';
import {formatAge} from '../../../base/common/duration.ts';
import {noResponse} from './ask.ts';
import type {Sight} from './feed.ts';
import {levelTone, Mark} from './marks.tsx';
import type {Status} from './status.ts';

/** If the status is older than this, the page says so. */
const oldMs = 10_000;

interface AnswerProps {
  readonly sight: Sight;
  readonly nowMs: number;
}

export function isOld({status, seenMs, fault}: Sight, nowMs: number): boolean {
  return status !== null && (fault !== null || nowMs - seenMs > oldMs);
}

export function Answer({sight, nowMs}: AnswerProps): JSX.Element {
  const {status} = sight;
  if (status === null) return <h1 class="answer unknown">Loading the cluster's status</h1>;
  const old = isOld(sight, nowMs);
  const tone = old ? 'unknown' : levelTone(status.level);
  const shape = old ? 'question' : tone === 'good' ? 'full' : tone === 'warn' ? 'half' : 'cross';
  return (
    <div class={`answer ${tone}`} role="status">
      <Mark shape={shape} />
      <h1>
        <span class="cluster">cluster {status.cluster}: </span>
        <span class="level">{status.level}</span>
        <span class="dash"> - </span>
        <span class="summary">{status.summary}</span>
      </h1>
      {old && <OldNote sight={sight} status={status} nowMs={nowMs} />}
    </div>
  );
}

/** Warns that the displayed status is stale, and links to the same page on the other nodes. */
function OldNote({sight, status, nowMs}: AnswerProps & {readonly status: Status}): JSX.Element {
  const others = Object.entries(status.nodes).filter(([, node]) => !node.local);
  const cause = sight.fault === null || sight.fault === noResponse ? '' : ` (${sight.fault})`;
  return (
    <div class="old">
      <p>
        <strong>This status is {formatAge(nowMs - sight.seenMs)} old.</strong> {status.node} has
        stopped sending updates{cause}, so the cluster's state may have changed.
      </p>
      <p hidden={others.length === 0}>
        Open this page on another node:{' '}
        {others.map(([name, {addresses = {}}]) => (
          <OtherNode key={name} name={name} address={Object.values(addresses)[0] ?? null} />
        ))}
      </p>
    </div>
  );
}

function OtherNode({
  name,
  address,
}: {
  readonly name: string;
  readonly address: string | null;
}): JSX.Element {
  const host = address?.includes(':') === true ? `[${address}]` : address;
  const url = `${location.protocol}//${host ?? name}${location.port && `:${location.port}`}/`;
  return (
    <a href={url}>
      {name}
      {address === null ? '' : ` (${address})`}
    </a>
  );
}
