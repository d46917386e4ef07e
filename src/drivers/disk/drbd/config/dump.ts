/**
 * Reads the settings of a DRBD resource as `drbdadm dump` prints them: one option per line, with the
 * common options before those of the resource.
 */

/** True if a primary that loses its peer confirms no write until the daemon has decided. */
export function hasFenceHandler(text: string): boolean {
  const asksUs = optionIn(text, 'fence-peer')?.includes('hook drbd fence-peer') === true;
  return asksUs && optionIn(text, 'fencing') === 'resource-and-stonith';
}

/**
 * Returns the value of an option. Null if the option is not set. If it is set twice, the last value
 * applies, because `drbdadm dump` prints the options of the resource after the common ones.
 */
export function optionIn(text: string, key: string): string | null {
  const values = text.split('\n').flatMap((line) => {
    const [, word, value = ''] = /^\s*([\w-]+)\s*(.*);\s*$/.exec(line) ?? [];
    return word === key ? [value] : [];
  });
  return values.at(-1) ?? null;
}
