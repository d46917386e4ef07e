/** Numbers with their nouns, for messages. */

/** Returns a text such as `1 disk` or `2 disks`. Pass `many` for an irregular plural. */
export const plural = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;

/** Names the first `max` and counts the others: `web, db and 3 more`. */
export function someOf(names: readonly string[], max = 3): string {
  const shown = names.slice(0, max).join(', ');
  return names.length > max ? `${shown} and ${names.length - max} more` : shown;
}
