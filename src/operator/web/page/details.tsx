/** A dialog that says why a service or node is in its state, and offers commands for it. */

import type {ComponentChildren, JSX} from 'preact';
import {useEffect, useRef, useState} from 'preact/hooks';
import {someOf} from '../../../base/common/plural.ts';
import {reasons} from '../../../base/common/reasons.ts';
import {readinessTexts} from '../../status/checks.ts';
import {holdText, stateText} from '../../status/guard.ts';
import {ask, errorOf} from './ask.ts';
import {State} from './marks.tsx';
import {runsOn, shownState, type InstanceStatus, type Status} from './status.ts';
import {copyText} from '../../status/copy-states.ts';
import {countText, roleWord} from '../../status/instances.ts';

interface DialogProps {
  readonly title: string;
  readonly close: () => void;
  readonly children: ComponentChildren;
}

export function Dialog({title, close, children}: DialogProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    dialog.current?.showModal();
    dialog.current?.addEventListener('close', close);
  }, []);
  return (
    <dialog ref={dialog} aria-labelledby="dialog-title">
      <header>
        <h2 id="dialog-title">{title}</h2>
        <button type="button" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </header>
      {children}
    </dialog>
  );
}

/** Maximum number of services shown for a node. */
const namesMax = 20;

const nodeStates: Readonly<Record<string, string>> = {
  alive: 'All heartbeat links to this node work.',
  degraded: 'A heartbeat link to this node has failed, or its heartbeats are overdue.',
  silent: 'No heartbeat arrives from this node, but it may still be running.',
  dead: 'This node is known to be powered off.',
  left: "This node's daemon was shut down cleanly.",
  joining: "This node's daemon has just started.",
};

export function NodeText({
  name,
  status,
}: {
  readonly name: string;
  readonly status: Status;
}): JSX.Element {
  const {state = 'UNKNOWN', since = null, addresses = {}} = status.nodes[name] ?? {};
  const owned = Object.entries(status.services).filter(([, one]) => runsOn(one, name));
  const named = owned.map(([service]) => service);
  const guard = name === status.node ? status.guard : null;
  const held = Object.values(status.services).filter(({instances}) => instances[name]?.hold);
  return (
    <section>
      <State word={state} />
      {name !== status.node && <p>{nodeStates[state]}</p>}
      {since !== null && <p>In this state since {new Date(since).toLocaleString()}</p>}
      <p>
        {named.length === 0
          ? `No service is known to run on ${name}.`
          : `${name} runs ${someOf(named, namesMax)}.`}
      </p>
      {guard && <p>Guard: {stateText(guard, held.length)}.</p>}
      {Object.entries(addresses).map(([link, address]) => (
        <p key={link}>
          Heartbeat address on {link}: {address}
        </p>
      ))}
    </section>
  );
}

interface Explained {
  readonly nodes: Readonly<Record<string, Status | null>>;
}

/** Shows the output of `ha explain`, in which each reachable node reports its own state. */
export function ServiceText({
  name,
  status,
}: {
  readonly name: string;
  readonly status: Status;
}): JSX.Element {
  const [told, setTold] = useState<Explained | string | null>(null);
  useEffect(() => {
    void ask(`/v1/services/${encodeURIComponent(name)}/explain`).then((reply) =>
      setTold(reply.status === 200 ? (reply.body as Explained) : errorOf(reply)),
    );
    // Reload the explanation with every new status, to keep the dialog in step with the page.
  }, [name, status.at]);
  const service = status.services[name];
  if (service === undefined) return <p>{name} is no longer configured.</p>;
  const nodes = told !== null && typeof told === 'object' ? told.nodes : {};
  return (
    <section class="explain">
      {service.addresses.length > 0 && <p>Clients connect to {service.addresses.join(', ')}.</p>}
      {service.flex && <p>{countText(service.flex)}</p>}
      {service.nodes.map((node) => {
        const own = nodes[node]?.services[name]?.instances[node];
        const state = own ?? service.instances[node] ?? {state: 'UNKNOWN'};
        const {guard} = nodes[node] ?? status;
        const hold = status.level === 'OK' ? undefined : state.hold;
        const held = guard && hold && holdText({...guard, ...hold}, service.class);
        const shown = shownState(status, {service: name, node}, state);
        return <Instance key={node} {...{node, state, shown}} held={held ?? null} />;
      })}
      {typeof told === 'string' && <p class="bad">{told}</p>}
    </section>
  );
}

function Instance({
  node,
  state,
  shown,
  held,
}: {
  readonly node: string;
  readonly state: InstanceStatus;
  readonly shown: string;
  readonly held: string | null;
}): JSX.Element {
  const {reason, detail, waiting, freeze, readiness, copy} = state;
  return (
    <div class="instance">
      <h3>{node}</h3>
      <State word={shown} more={roleWord(state.role, shown) ?? ''} />
      {reason !== undefined && shown !== 'STANDBY' && <p>{sentence(reason, detail)}</p>}
      {waiting && <p>Waiting: {sentence(waiting.reason, waiting.detail)}</p>}
      {held !== null && <p>{held}</p>}
      {copy && <p>Replica: {copyText(copy)}</p>}
      {readiness && readinessTexts(readiness).map((text) => <p key={text}>Readiness: {text}</p>)}
      {freeze && (
        <p>
          Frozen by {freeze.by}
          {freeze.why === '' ? '' : `: ${freeze.why}`}
          {freeze.until === null ? '' : `, until ${new Date(freeze.until).toLocaleString()}`}
        </p>
      )}
    </div>
  );
}

function sentence(reason: string, detail = ''): string {
  const general = (reasons as Readonly<Record<string, string>>)[reason] ?? reason;
  return detail === '' ? general : `${general} (${detail})`;
}
