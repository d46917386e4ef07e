/** Records whose keys begin with `SERVICE/` follow their service when it is renamed. */

/** The new name for each old one. */
export type NewNames = ReadonlyMap<string, string>;

export function newKey(key: string, names: NewNames): string {
  const [service = '', ...rest] = key.split('/');
  return [names.get(service) ?? service, ...rest].join('/');
}

/** A record that exists under the new name stays. Returns true if anything has changed. */
export function moveRecords(records: Map<string, unknown>, names: NewNames): boolean {
  const old = [...records.keys()].filter((key) => newKey(key, names) !== key);
  for (const key of old) {
    const next = newKey(key, names);
    if (!records.has(next)) records.set(next, records.get(key));
    records.delete(key);
  }
  return old.length > 0;
}
