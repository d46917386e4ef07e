/**
 * Parses the formats in which providers and their clients store the credentials of a bucket: JSON,
 * the CSV file of AWS, files of assignments (aws, s3cmd, rclone, shell and environment files), and
 * `KEY:SECRET`. An error message names a line and a remedy, and never quotes the text.
 */

import {isObject, parseJson} from '../../../base/common/fields.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {assignmentsIn, fieldNamed, type Assignment, type Field} from './credential-lines.ts';

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

type Parsed = Result<Credentials & {readonly expiresMs: number}, string>;

/** The values that belong together: a JSON object, a row of a CSV file, or an INI section. */
interface Profile {
  readonly values: readonly Assignment[];
  /** True for the section `[default]`, which aws and s3cmd use unless they are told otherwise. */
  readonly isDefault?: boolean;
}

type Profiles = Result<readonly Profile[], string>;

const example = '"aws_access_key_id = ..." and "aws_secret_access_key = ..." on two lines';
const labels: Readonly<Record<Field, string>> = {
  id: 'access key',
  secret: 'secret key',
  token: 'session token',
  expiration: 'expiration time',
};
/** No client nests its credentials deeper than this in JSON. */
const depthMax = 8;

export function readCredentials(written: string): Parsed {
  const text = plainText(written);
  const lines = text.split('\n').map((line) => (/^\s*[#;]/.test(line) ? '' : line.trim()));
  const formats = [() => ok(jsonProfiles(parseJson(text))), csvProfiles, iniProfiles, bareProfile];
  for (const format of formats) {
    const profiles: Profiles = format(lines);
    if (!profiles.ok) return profiles;
    const keyed = profiles.value.filter((one) => valueOf(one, 'id') ?? valueOf(one, 'secret'));
    if (keyed.length > 0) return choose(keyed);
  }
  const cause = text.trim() === '' ? 'it is empty' : 'no access key and secret key were found';
  return err(`${cause}. Write ${example}`);
}

/**
 * The text was decoded as UTF-8. Credentials are ASCII, so UTF-16 appears as the same characters
 * with NULs between them, and its byte order mark as U+FFFD. Text that was copied from a web page
 * may have no-break spaces.
 */
function plainText(written: string): string {
  return written
    .replaceAll(/^[\uFEFF\uFFFD]+|\0/g, '')
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll('\u00A0', ' ');
}

/** Returns every object as a profile, because clients nest the credentials under various names. */
function jsonProfiles(json: unknown, depth = 0): readonly Profile[] {
  if (depth > depthMax || !(isObject(json) || Array.isArray(json))) return [];
  const members = Object.entries(json as object) as readonly [string, unknown][];
  const values = members.flatMap(([name, value]) => {
    const field = fieldNamed(name);
    const isPlain = typeof value === 'string' || typeof value === 'number';
    return field !== null && isPlain ? [{field, value: String(value).trim(), line: null}] : [];
  });
  return [{values}, ...members.flatMap(([, value]) => jsonProfiles(value, depth + 1))];
}

function csvProfiles(lines: readonly string[]): Profiles {
  for (const [at, header] of lines.entries()) {
    const columns = cellsOf(header).map(fieldNamed);
    if (!columns.includes('id') || !columns.includes('secret')) continue;
    const rows = lines.map((row, index) => ({cells: cellsOf(row), line: index + 1}));
    const long = rows.slice(at).find(({cells}) => cells.slice(columns.length).some(Boolean));
    if (long !== undefined)
      return err(`line ${long.line} has more columns than the header. Put its values in quotes`);
    const profiles = rows.slice(at + 1).map(({cells, line}) => ({
      values: columns.flatMap((field, i) => (field ? [{field, value: cells[i] ?? '', line}] : [])),
    }));
    return ok(profiles);
  }
  return ok([]);
}

function cellsOf(row: string): readonly string[] {
  return [...`${row},`.matchAll(/(?: *"((?:[^"]|"")*)" *|([^,]*)),/gy)].map(([, quoted, plain]) =>
    (quoted?.replaceAll('""', '"') ?? plain!).trim(),
  );
}

/** A file without sections, such as a shell script, is one profile. */
function iniProfiles(lines: readonly string[]): Profiles {
  const sections = [{name: '', isOtherType: false, values: [] as Assignment[]}];
  for (const [at, text] of lines.entries()) {
    const section = sections.at(-1)!;
    const name = /^\[([^\]=]+)\]\s*(?:[#;].*)?$/.exec(text)?.[1]?.trim();
    if (name !== undefined) sections.push({name, isOtherType: false, values: []});
    // In rclone.conf, a remote of another type may have keys and a token of its own.
    else if (/^type\s*=\s*(?!s3\b)\w/.test(text)) section.isOtherType = true;
    else {
      const found = assignmentsIn(text, {line: at + 1, isInSection: section.name !== ''});
      if (found.ok) section.values.push(...found.value);
      else if (!section.isOtherType) return found;
    }
  }
  const ofS3 = sections.filter((one) => !one.isOtherType && valueOf(one, 'id') !== undefined);
  const profiles = ofS3.length > 0 ? ofS3 : sections;
  return ok(profiles.map(({name, values}) => ({values, isDefault: name === 'default'})));
}

/** `KEY:SECRET`, or the same two words separated by spaces or a line break. */
function bareProfile(lines: readonly string[]): Profiles {
  const text = lines.join('\n').trim();
  // Other JSON, or an error page, may also consist of two words.
  if (/^[{[<]/.test(text)) return ok([]);
  const whole = /^(["'])([^"']*)\1$/.exec(text)?.[2] ?? text;
  const words = /^([^\s:=]+)[\s:]+([^\s:]+)$/.exec(whole)?.slice(1) ?? [];
  const line = lines.findIndex(Boolean) + 1;
  if (words.length === 0 && /^[^\s:=]+:\S/.test(whole))
    return err(`the text from line ${line} on has more parts than KEY:SECRET. Write ${example}`);
  const values = words.map((word, at): Assignment => {
    return {field: at === 0 ? 'id' : 'secret', value: word.replace(/^(["'])(.*)\1$/, '$2'), line};
  });
  return ok([{values}]);
}

function choose(profiles: readonly Profile[]): Parsed {
  const first = profiles.find(({isDefault}) => isDefault) ?? profiles[0]!;
  const other = profiles.find((one) =>
    (['id', 'secret'] as const).some((key) => valueOf(one, key) !== valueOf(first, key)),
  );
  if (other === undefined || first.isDefault === true) return credentialsOf(first);
  return err(
    `it has several sets of credentials${placeOf(first.values[0], other.values[0])}. ` +
      'Keep only the one for this bucket',
  );
}

function credentialsOf(profile: Profile): Parsed {
  for (const entry of profile.values) {
    const fault = faultOf(entry, profile);
    if (fault !== null) return err(fault);
  }
  const [accessKeyId, secretAccessKey] = [valueOf(profile, 'id'), valueOf(profile, 'secret')];
  if (accessKeyId === undefined || secretAccessKey === undefined) {
    const [has, lacks] = accessKeyId ? (['id', 'secret'] as const) : (['secret', 'id'] as const);
    const place = placeOf(entryOf(profile, has));
    return err(`the ${labels[has]}${place} has no ${labels[lacks]}. Write ${example}`);
  }
  const sessionToken = valueOf(profile, 'token');
  const end = valueOf(profile, 'expiration') ?? '';
  // `aws sso get-role-credentials` gives the time in milliseconds.
  const expiresMs = (/^\d{13}$/.test(end) ? Number(end) : Date.parse(end)) || Infinity;
  return ok({accessKeyId, secretAccessKey, ...(sessionToken && {sessionToken}), expiresMs});
}

function faultOf(entry: Assignment, profile: Profile): string | null {
  const {field, value} = entry;
  if (value === '' || field === 'expiration') return null;
  const first = entryOf(profile, field)!;
  if (first.value !== value)
    return `the ${labels[field]} is set twice${placeOf(first, entry)}. Remove one of the values`;
  // The access key and the token are sent in HTTP headers, whereas the secret is only hashed.
  // Invisible characters and typographic quotes come from copying it out of a web page.
  const invalid = field === 'secret' ? /[\p{Cc}\p{Cf}\p{Pi}\p{Pf}\uFFFD]/u : /[^!-~]/;
  if (!invalid.test(value)) return null;
  const what = `the ${labels[field]}${placeOf(entry)} contains a character that it cannot have`;
  return `${what}. Copy the value again, and save the file as UTF-8`;
}

function entryOf({values}: Profile, field: Field): Assignment | undefined {
  return values.find((one) => one.field === field && one.value !== '');
}

function valueOf(profile: Profile, field: Field): string | undefined {
  return entryOf(profile, field)?.value;
}

/** Returns a text such as " (lines 2 and 7)". Values from JSON have no line numbers. */
function placeOf(...entries: readonly (Assignment | undefined)[]): string {
  const lines = [...new Set(entries.flatMap((entry) => entry?.line ?? []))];
  return lines.length === 0 ? '' : ` (line${lines.length > 1 ? 's' : ''} ${lines.join(' and ')})`;
}
