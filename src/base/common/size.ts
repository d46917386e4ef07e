/** Amounts of data, as text. */

const decimal = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];
const binary = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** For example `2.6 GiB`, as ZFS counts, or `2.8 GB` with the base 1,000. */
export function formatBytes(bytes: number, base: 1_000 | 1_024 = 1_024): string {
  const units = base === 1_000 ? decimal : binary;
  const power = Math.max(
    0,
    units.findLastIndex((_, index) => bytes >= base ** index),
  );
  const count = bytes / base ** power;
  return `${power === 0 || count >= 100 ? Math.round(count) : count.toFixed(1)} ${units[power]}`;
}
