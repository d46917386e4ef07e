/**
 * The protocol between a host and an array proxy, which is the same as in the OpenSVC proxy. The
 * request is an HTML form with the command. The response is JSON with the exit code, stdout and
 * stderr. It matches OpenSVC's response byte for byte, because some clients compare it as text.
 */

import {parseJson} from '../../../base/common/fields.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';

export interface ProxyRequest {
  readonly service: string;
  /**
   * Uuid of the node. It serves as a password: anybody who knows it may send the commands that are
   * allowed for this node.
   */
  readonly uuid: string;
  readonly array: string;
  readonly command: string;
}

export interface ProxyReply {
  /** The command's exit code, or 1 if the proxy refused the command. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export const proxyPath = '/api/cmd/';
/** The maximum size of a request. The longest command is a few hundred characters. */
export const formBytesMax = 4_096;

/**
 * The names of the form field that contains the service. They differ between versions of the
 * OpenSVC agent.
 */
const serviceFields = ['path', 'svcname'] as const;

export function formOf({service, uuid, array, command}: ProxyRequest): string {
  const fields = {array, cmd: command, uuid, path: service, svcname: service};
  return new URLSearchParams(fields).toString();
}

/**
 * Parses the form of a request. A form with a repeated field is refused, because it is unclear
 * which value counts.
 */
export function readForm(text: string): Result<ProxyRequest, string> {
  const form = new URLSearchParams(text);
  const twice = [...form.keys()].find((key) => form.getAll(key).length > 1);
  if (twice !== undefined) return err(`the field ${JSON.stringify(twice)} occurs twice`);
  const services = serviceFields.flatMap((field) => form.get(field) ?? []);
  const [service = ''] = services;
  if (services.some((one) => one !== service))
    return err('the fields "path" and "svcname" refer to different services');
  const [array, command, uuid] = ['array', 'cmd', 'uuid'].map((key) => form.get(key) ?? '');
  const fields = {'path or svcname': service, array, 'cmd': command, uuid};
  const missing = Object.entries(fields).find(([, value]) => value === '');
  if (missing !== undefined) return err(`the field ${missing[0]} is missing`);
  return ok({service, uuid: uuid!, array: array!, command: command!});
}

/** Writes the reply with the same order, spaces and escapes as the OpenSVC proxy. */
export function replyText({code, stdout, stderr}: ProxyReply): string {
  return `{"err": ${asciiJson(stderr)}, "ret": ${code}, "out": ${asciiJson(stdout)}}`;
}

function asciiJson(text: string): string {
  return JSON.stringify(text).replaceAll(
    /[\u007f-\uffff]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

export function readReply(text: string): ProxyReply | null {
  const value = parseJson(text);
  if (typeof value !== 'object' || value === null) return null;
  const {ret, out, err: said} = value as Readonly<Record<string, unknown>>;
  const isWhole = Number.isInteger(ret) && typeof out === 'string' && typeof said === 'string';
  return isWhole ? {code: ret as number, stdout: out, stderr: said} : null;
}
