/** A text of another node, for readers on this one: its "this node" becomes its name. */
export function saidBy(node: string, text: string): string {
  return text.replaceAll(/\b[Tt]his (?:node|host)\b/g, () => node);
}
