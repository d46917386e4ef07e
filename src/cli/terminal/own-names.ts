/** The names of the `ha` executable itself, when installed and in a source checkout. */
export const ownNames: ReadonlySet<string> = new Set(['ha', 'main.js', 'main.ts']);
