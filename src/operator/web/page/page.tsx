/** The status page that `ha web` serves. */

import {render, type JSX} from 'preact';
import {useEffect, useMemo, useState} from 'preact/hooks';
import {Answer, isOld} from './answer.tsx';
import {Beats} from './beats.tsx';
import {Copies} from './copies.tsx';
import {Dialog, NodeText, ServiceText} from './details.tsx';
import {Feed, nothing, type Sight} from './feed.ts';
import {Availabilities, Incidents, Outages} from './incidents.tsx';
import {Links} from './links.tsx';
import {Matrix} from './matrix.tsx';
import {Orders, TokenForm} from './orders.tsx';
import {pastOf} from './past.ts';
import {Problems} from './problems.tsx';
import {TimeLine} from './time-line.tsx';

interface Subject {
  readonly kind: 'service' | 'node';
  readonly name: string;
}

const clockMs = 1_000;

function Page(): JSX.Element {
  const [sight, setSight] = useState<Sight>(nothing);
  const [subject, setSubject] = useState<Subject | null>(null);
  const [nowMs, setNow] = useState(Date.now());
  const feed = useMemo(() => new Feed(setSight), []);
  const beats = useMemo(() => new Beats(), []);
  useEffect(() => {
    feed.start();
    setInterval(() => setNow(Date.now()), clockMs);
  }, []);
  const {status, told} = sight;
  const past = useMemo(() => told && status && pastOf(told, status), [told, status]);
  const old = isOld(sight, nowMs);
  useEffect(() => {
    if (status !== null) document.title = `${old ? '?' : status.level} ${status.cluster}`;
  }, [old, status?.level]);
  if (sight.needsToken) {
    return (
      <main>
        <h1>Enter a token to see this cluster's status</h1>
        {sight.fault !== null && <p role="alert">{sight.fault}</p>}
        <TokenForm done={() => feed.refresh()} />
      </main>
    );
  }
  if (status === null) {
    return (
      <main>
        <Answer sight={sight} nowMs={nowMs} />
        {sight.fault !== null && <p>{sight.fault}</p>}
      </main>
    );
  }
  beats.take(status);
  // The current time on the node's clock, which may differ from the browser's clock.
  const thereMs = Date.parse(status.at) + nowMs - sight.seenMs;
  const availability = subject?.kind === 'service' && past?.availability.get(subject.name);
  return (
    <main class={old ? 'is-old' : ''}>
      <Answer sight={sight} nowMs={nowMs} />
      <Problems problems={status.problems} />
      <Matrix status={status} open={setSubject} />
      <Copies copies={status.copies} lags={sight.lags} nowMs={thereMs} />
      {past && <Incidents past={past} />}
      {past && <Availabilities past={past} />}
      {past && <TimeLine past={past} nodes={Object.keys(status.nodes)} nowMs={thereMs} />}
      <Links status={status} beats={beats} />
      <footer>
        Reported by {status.node} at{' '}
        {new Date(status.at).toLocaleTimeString([], {hourCycle: 'h23'})}
      </footer>
      {subject !== null && (
        <Dialog title={subject.name} close={() => setSubject(null)}>
          {subject.kind === 'service' && <ServiceText name={subject.name} status={status} />}
          {subject.kind === 'node' && <NodeText name={subject.name} status={status} />}
          <Orders {...subject} status={status} done={() => feed.refresh()} />
          {availability && <Outages availability={availability} />}
        </Dialog>
      )}
    </main>
  );
}

render(<Page />, document.body);
