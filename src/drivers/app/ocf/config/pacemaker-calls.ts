/** Finds in the text of an agent what it needs of Pacemaker. */

/**
 * The programs that read or write values of the cluster. `crm_node` and `crm_resource` are left
 * out: agents ask them for the name of the node or note their load, and go on without an answer.
 */
const names = 'attrd_updater|cibadmin|stonith_admin|crm_(?:attribute|master|mon|standby|ticket)';
const programs = new RegExp(String.raw`(?<![\w$.])(?:${names})(?![\w.=-])`, 'g');

/** Comments and the metadata call nothing. */
export function pacemakerCallsIn(text: string): readonly string[] {
  const [from, to] = [text.indexOf('<resource-agent '), text.lastIndexOf('</resource-agent>')];
  const code = from >= 0 && to > from ? text.slice(0, from) + text.slice(to) : text;
  const lines = code.split('\n').filter((line) => !line.trimStart().startsWith('#'));
  return [...new Set(lines.flatMap((line) => line.match(programs) ?? []))].toSorted();
}
