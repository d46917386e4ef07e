/**
 * The metadata of a resource agent (OCF RA API 1.0 and 1.1): its parameters, and its actions with
 * the recommended timeouts.
 */

import {durationMsMax} from '../../base/common/duration.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {readXml, within, type XmlElement} from '../../base/common/xml.ts';

export interface OcfParameter {
  /**
   * The name, spelt exactly as in the metadata. It becomes part of the name of an environment
   * variable.
   */
  readonly name: string;
  readonly required: boolean;
  /**
   * The parameter's type in lower case: `string`, `integer`, `boolean`, `select`, `time` and
   * others.
   */
  readonly type: string;
  /** The parameter's default. ha does not pass it to the agent, which applies its own defaults. */
  readonly default: string | null;
  /** The allowed values of a `select`. If it is empty, any value is allowed. */
  readonly options: readonly string[];
  readonly deprecated: boolean;
  readonly short: string;
}

export interface OcfAction {
  readonly name: string;
  /** The timeout that the agent recommends for the action. Null if there is none. */
  readonly timeoutMs: number | null;
  /** The interval that the agent recommends for a monitor action. Null if there is none. */
  readonly intervalMs: number | null;
  /** OCF_CHECK_LEVEL of a monitor action. Default 0. */
  readonly depth: number;
  /**
   * The role for which the agent recommends these values, such as `Promoted` or `Master`. Null if
   * they are for all roles.
   */
  readonly role: string | null;
}

export interface OcfMetadata {
  readonly name: string;
  /** The version of the OCF standard. `1.0` if the agent names none. */
  readonly standard: string;
  readonly parameters: readonly OcfParameter[];
  readonly actions: readonly OcfAction[];
}

/** Limits for parameters and actions. The largest known agent has 61 parameters and 18 actions. */
const parametersMax = 256;
const actionsMax = 64;

/** Reads the metadata from the output of an agent, or returns an error message. */
export function readOcfMetadata(source: string): Result<OcfMetadata, string> {
  // The interpreter of the agent may print warnings before the XML document.
  const begin = /<\?xml|<!DOCTYPE|<resource-agent/.exec(source);
  if (begin === null) return err('expected <resource-agent>, found none');
  const document = readXml(source.slice(begin.index));
  if (!document.ok) return document;
  const root = document.value;
  if (root.name !== 'resource-agent') {
    return err(`expected <resource-agent>, found <${root.name}>`);
  }
  const parameters = within(root, 'parameters', 'parameter').map(parameterOf);
  const actions = within(root, 'actions', 'action').map(actionOf);
  if (parameters.length > parametersMax || actions.length > actionsMax) {
    return err(`the agent declares more than ${parametersMax} parameters or ${actionsMax} actions`);
  }
  if (parameters.some(({name}) => !/^[A-Za-z_][\w-]{0,63}$/.test(name))) {
    return err('a parameter has an invalid name: only letters, digits, "_" and "-" are allowed');
  }
  const missing = ['start', 'stop', 'monitor'].filter(
    (name) => !actions.some((action) => action.name === name),
  );
  if (missing.length > 0) return err(`required actions are missing: ${missing.join(', ')}`);
  return ok({
    name: root.attributes.get('name') ?? '',
    standard: first(root, 'version')?.text.trim() || '1.0',
    parameters,
    actions,
  });
}

/**
 * An agent can recommend several timeouts for one action: one for each check level and role.
 * Returns the longest of them, or null if there is none.
 */
export function advisedMs({actions}: OcfMetadata, name: string): number | null {
  const advised = actions
    .filter((action) => action.name === name)
    .flatMap(({timeoutMs}) => (timeoutMs === null || timeoutMs === 0 ? [] : [timeoutMs]));
  return advised.length === 0 ? null : Math.max(...advised);
}

export function hasAction({actions}: OcfMetadata, name: string): boolean {
  return actions.some((action) => action.name === name);
}

function first(element: XmlElement | undefined, name: string): XmlElement | undefined {
  return element?.children.find((child) => child.name === name);
}

function parameterOf(element: XmlElement): OcfParameter {
  const {attributes} = element;
  const content = first(element, 'content');
  return {
    name: attributes.get('name') ?? '',
    required: isTrue(attributes.get('required')),
    type: (content?.attributes.get('type') ?? 'string').toLowerCase(),
    default: content?.attributes.get('default') ?? null,
    options: (content?.children ?? [])
      .filter(({name}) => name === 'option')
      .flatMap((option) => option.attributes.get('value') ?? []),
    deprecated: first(element, 'deprecated') !== undefined || isTrue(attributes.get('deprecated')),
    short: (first(element, 'shortdesc')?.text ?? '').trim().replaceAll(/\s+/g, ' ').slice(0, 200),
  };
}

function actionOf({attributes}: XmlElement): OcfAction {
  const depth = Number(attributes.get('depth') ?? '0');
  return {
    name: attributes.get('name') ?? '',
    timeoutMs: ocfTimeMs(attributes.get('timeout')),
    intervalMs: ocfTimeMs(attributes.get('interval')),
    depth: Number.isInteger(depth) && depth >= 0 ? depth : 0,
    role: attributes.get('role') ?? null,
  };
}

/** The standard writes `1` for true, but some agents write `yes` or `true`. */
function isTrue(text: string | undefined): boolean {
  return text !== undefined && /^(?:1|y|yes|true|on)$/i.test(text.trim());
}

const unitMs: Readonly<Record<string, number>> = {
  'us': 0.001,
  'usec': 0.001,
  'ms': 1,
  'msec': 1,
  '': 1_000,
  's': 1_000,
  'sec': 1_000,
  'm': 60_000,
  'min': 60_000,
  'h': 3_600_000,
  'hr': 3_600_000,
};

/**
 * Parses a time as agents and Pacemaker write it: `20s`, `20`, `5min`. Returns null if the text is
 * not a duration.
 */
export function ocfTimeMs(text: string | undefined): number | null {
  const match = /^(\d{1,9})\s*([a-z]{0,4})$/i.exec(text?.trim() ?? '');
  const unit = unitMs[match?.[2]?.toLowerCase() ?? 'none'];
  if (match === null || unit === undefined) return null;
  const ms = Math.round(Number(match[1]) * unit);
  return ms <= durationMsMax ? ms : null;
}
