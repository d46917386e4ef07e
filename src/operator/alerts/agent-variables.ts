/** The environment variables that alert agents of Pacemaker expect, and some of our own. */

import {printable} from '../status/text.ts';
import {textOf, titleOf, type Message} from './message.ts';

export interface Sender {
  readonly recipient: string | null;
  /** The sequence number of this alert on this node. */
  readonly sequence: number;
}

export function agentVariables(
  message: Message,
  {recipient, sequence}: Sender,
): Readonly<Record<string, string>> {
  const {what, id, ids, cause, nowMs, teller} = message;
  const at = new Date(nowMs);
  const micros = `${nowMs % 1_000}000`.padStart(6, '0');
  return {
    ...subject(message),
    CRM_alert_version: '2.1.5',
    CRM_alert_recipient: recipient ?? '',
    CRM_alert_node: cause.node ?? teller,
    CRM_alert_nodeid: String(message.nodeId ?? 0),
    CRM_alert_node_sequence: String(sequence),
    CRM_alert_timestamp: at.toISOString(),
    CRM_alert_timestamp_epoch: String(Math.floor(nowMs / 1_000)),
    CRM_alert_timestamp_usec: micros,
    HA_alert_state: what,
    HA_alert_id: id,
    HA_alert_ids: ids.join(' '),
    HA_alert_cluster: message.cluster,
    HA_alert_teller: teller,
    HA_alert_severity: cause.severity,
    HA_alert_kind: cause.kind,
    HA_alert_title: titleOf(message),
    HA_alert_text: textOf(message),
  };
}

/**
 * Returns the variables that describe the fault. Pacemaker has four kinds of alerts: node,
 * resource, fencing and attribute. A fault that fits none of the first three is reported as an
 * attribute change.
 */
function subject({what, cause}: Message): Readonly<Record<string, string>> {
  // A move is reported when the service runs again.
  const isOver = what === 'clear' || what === 'event';
  const sentence = printable(cause.sentence);
  const desc = what === 'clear' ? `Resolved: ${sentence}` : sentence;
  if (cause.kind === 'NODE_LOST') {
    return {CRM_alert_kind: 'node', CRM_alert_desc: isOver ? 'member' : 'lost'};
  }
  if (cause.service !== null) {
    return {
      CRM_alert_kind: 'resource',
      CRM_alert_rsc: cause.service,
      // The end of a fault is reported as a successful `start`, because alert agents would ignore a
      // successful `monitor` operation.
      CRM_alert_task: isOver ? 'start' : 'monitor',
      CRM_alert_interval: '0',
      CRM_alert_rc: isOver ? '0' : '1',
      CRM_alert_target_rc: '0',
      CRM_alert_status: isOver ? '0' : '4',
      CRM_alert_exec_time: '0',
      CRM_alert_desc: desc,
    };
  }
  if (cause.kind.startsWith('FENCE_')) {
    const rc = isOver ? '0' : '1';
    return {
      CRM_alert_kind: 'fencing',
      CRM_alert_task: 'off',
      CRM_alert_rc: rc,
      CRM_alert_desc: desc,
    };
  }
  return {
    CRM_alert_kind: 'attribute',
    CRM_alert_attribute_name: cause.kind,
    CRM_alert_attribute_value: desc,
  };
}
