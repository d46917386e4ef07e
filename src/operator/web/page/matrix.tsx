/** A table with one row per service and one column per node. */

import {useMemo, useState} from 'preact/hooks';
import type {ComponentChildren, JSX} from 'preact';
import {plural} from '../../../base/common/plural.ts';
import {lookOf, State} from './marks.tsx';
import {
  shownState,
  type InstanceStatus,
  type NodeStatus,
  type ServiceStatus,
  type Status,
} from './status.ts';
import {addressText} from '../../status/addresses.ts';
import {countText, lagText, roleWord} from '../../status/instances.ts';

export type Open = (subject: {readonly kind: 'service' | 'node'; readonly name: string}) => void;

interface MatrixProps {
  readonly status: Status;
  readonly open: Open;
}

/**
 * If there are more services than this, only those with a problem are shown, until the user asks
 * for all.
 */
const listedMax = 60;
const calm = new Set(['good', 'rest']);

export function Matrix({status, open}: MatrixProps): JSX.Element {
  const nodes = Object.entries(status.nodes);
  return (
    <section aria-labelledby="matrix-title">
      <h2 id="matrix-title">Services</h2>
      <div class={`matrix ${nodes.length > 3 ? 'many' : ''}`}>
        <table>
          <thead>
            <tr>
              <th scope="col" class="name">
                <span class="unseen">Service</span>
              </th>
              {nodes.map(([name, node]) => (
                <NodeHead key={name} name={name} node={node} open={open} />
              ))}
            </tr>
          </thead>
          <Services status={status} open={open} />
        </table>
      </div>
    </section>
  );
}

interface NodeHeadProps {
  readonly name: string;
  readonly node: NodeStatus;
  readonly open: Open;
}

function NodeHead({name, node, open}: NodeHeadProps): JSX.Element {
  const notes = [node.frozen && 'frozen', node.drained && 'drained'].filter(Boolean).join(', ');
  return (
    <th scope="col">
      <button type="button" class="plain" onClick={() => open({kind: 'node', name})}>
        {name}
        {node.local && <small> (here)</small>}
      </button>
      <State word={node.state} more={notes} />
    </th>
  );
}

function Services({status, open}: MatrixProps): JSX.Element {
  const [isWhole, setWhole] = useState(false);
  const [wanted, setWanted] = useState('');
  const all = Object.entries(status.services);
  const isLarge = all.length > listedMax;
  const named = all.filter(([name]) => name.includes(wanted.trim()));
  const isListed = !isLarge || isWhole || wanted.trim() !== '';
  const shown = isListed ? named : named.filter(([, service]) => needsLook(service));
  const rest = named.length - shown.length;
  const columns = Object.keys(status.nodes);
  return (
    <tbody>
      {isLarge && (
        <Row columns={columns.length}>
          <input
            type="search"
            aria-label="Find a service"
            placeholder={`Find one of ${all.length} services`}
            value={wanted}
            onInput={(event) => setWanted(event.currentTarget.value)}
          />
        </Row>
      )}
      {shown.map(([name, service]) => (
        <ServiceRow key={name} name={name} service={service} status={status} open={open} />
      ))}
      {rest > 0 && (
        <Row columns={columns.length}>
          {plural(rest, shown.length > 0 ? 'other service' : 'service')} without problems{' '}
          <button type="button" onClick={() => setWhole(true)}>
            Show all
          </button>
        </Row>
      )}
      {all.length === 0 && <Row columns={columns.length}>No service is configured.</Row>}
    </tbody>
  );
}

function Row({
  columns,
  children,
}: {
  readonly columns: number;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <tr>
      <td class="wide" colSpan={columns + 1}>
        {children}
      </td>
    </tr>
  );
}

export function needsLook({instances, flex, avail}: ServiceStatus): boolean {
  const states = Object.values(instances).map(({state}) => state);
  return (
    Object.values(instances).some(
      (instance) => (cellOf(instance, instance.state).ready?.tone ?? 'good') !== 'good',
    ) ||
    (flex !== undefined && avail === 'warn') ||
    !states.some((state) => lookOf(state).tone === 'good') ||
    states.some((state) => !calm.has(lookOf(state).tone))
  );
}

interface ServiceRowProps {
  readonly name: string;
  readonly service: ServiceStatus;
  readonly status: Status;
  readonly open: Open;
}

/**
 * Renders the row of a service. There may be a thousand rows, so a row is rendered again only if
 * its text has changed.
 */
function ServiceRow({name, service, status, open}: ServiceRowProps): JSX.Element {
  const columns = Object.keys(status.nodes);
  const cells = columns.map((node) => {
    const instance = service.instances[node];
    return instance && cellOf(instance, shownState(status, {service: name, node}, instance));
  });
  const count = service.flex && {text: countText(service.flex), tone: countTone(service)};
  const address = addressText(service.addresses);
  return useMemo(
    () => (
      <tr class={needsLook(service) ? 'look' : ''}>
        <th scope="row" class="name">
          <button type="button" class="plain" onClick={() => open({kind: 'service', name})}>
            {name}
          </button>
          {address && <small class="address">{address}</small>}
          {count && <small class={`count ${count.tone}`}>{count.text}</small>}
        </th>
        {cells.map((cell, index) => (
          <td key={columns[index]}>
            {cell ? <State word={cell.state} more={cell.step} /> : <span class="none">-</span>}{' '}
            {cell?.ready && <small class={`ready ${cell.ready.tone}`}>{cell.ready.text}</small>}
          </td>
        ))}
      </tr>
    ),
    [JSON.stringify([cells, count, address])],
  );
}

function countTone({flex, avail}: ServiceStatus): string {
  if (flex!.up < flex!.min) return 'bad';
  return avail === 'up' ? 'good' : 'warn';
}

const readyNotes = {
  'ready': {tone: 'good', text: 'ready'},
  'unknown': {tone: 'warn', text: 'readiness unknown'},
  'behind': {tone: 'warn', text: 'replica is behind'},
  'not-ready': {tone: 'bad', text: 'not ready'},
} as const;

interface Cell {
  readonly state: string;
  readonly step: string;
  /** The role, and whether a node on which the service is STOPPED could take it. */
  readonly ready: {readonly tone: string; readonly text: string} | null;
}

function cellOf({state: name, progress, readiness, role}: InstanceStatus, state: string): Cell {
  const step = progress ? `(step ${progress.step} of ${progress.steps})` : '';
  const ready = name === 'STOPPED' && readiness ? readyNotes[readiness.word] : null;
  const word = roleWord(role, state);
  const isStandby = state.startsWith('STANDBY');
  if (word === null && !isStandby) return {state, step, ready};
  const isUp = isStandby || word === 'primary' || word === 'standby';
  const lag = lagText(role)?.replace(/(\d) /g, '$1\u00a0');
  const text = [word, isUp && ready?.text, lag].filter(Boolean).join(', ');
  return {state, step, ready: {text, tone: isUp ? (ready?.tone ?? 'good') : 'warn'}};
}
