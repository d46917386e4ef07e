/**
 * `[subset#FAMILY:NAME]`: settings for the resources that have `subset = NAME`.
 *
 * Within a resource family (`fs`, `app`, ...), subsets start in the order of their names. With
 * `parallel`, the resources of one subset start and stop at the same time.
 */

import {familyOf} from '../../base/common/families.ts';
import type {IniSection} from '../read/ini.ts';
import {readSection, type SectionContext} from '../section/section.ts';
import type {KnownSection} from './service-sections.ts';
import type {DraftSource} from '../resources/drafts.ts';
import {key} from '../read/key.ts';

/** Keys of `[subset#FAMILY:NAME]` in a service file. */
export const subsetKeys = {
  parallel: key.boolean(
    'With `yes`, the resources of the subset start and stop in parallel. A resource that ' +
      'depends on another one in the subset still waits for it.',
    {default: false, scoped: true},
  ),
};

/**
 * Matches the name of a subset section. It also accepts a resource type after the family, as
 * OpenSVC 1.x writes it: `subset#container.docker:web`.
 */
const namePattern =
  /^subset#(?:(?<family>[a-z]+)(?:\.[a-z0-9]+)?:)?(?<name>[A-Za-z0-9][A-Za-z0-9._-]{0,63})$/;

/** One subset section. If `family` is null, it applies to resources of all families. */
interface Subset {
  readonly family: string | null;
  readonly name: string;
  readonly isParallel: (node: string) => boolean;
}

/**
 * Reads the subsets. Returns a function that says whether the resources of a subset start at the
 * same time.
 */
export function readSubsets(
  {
    resources,
    subsets,
  }: {readonly resources: readonly KnownSection[]; readonly subsets: readonly IniSection[]},
  context: SectionContext,
): DraftSource['parallel'] {
  const used = resources.flatMap(({section}) =>
    section.entries.filter((entry) => entry.key === 'subset').map(({raw}) => raw),
  );
  const known = subsets.flatMap((section): readonly Subset[] => {
    const values = readSection(section, subsetKeys, context);
    const {family = null, name} = namePattern.exec(section.name)?.groups ?? {};
    if (name === undefined) {
      const message = `expected [subset#FAMILY:NAME], found [${section.name}]`;
      context.report('HA_CONF_BAD_NAME', section, message, 'Write [subset#fs:g1].');
      return [];
    }
    if (!used.includes(name)) {
      context.report(
        'HA_CONF_NOT_USED',
        section,
        `this section has no effect, because no resource has subset = ${name}`,
      );
    }
    return [{family, name, isParallel: (node) => values.get('parallel', node)}];
  });
  return ({subset, type}, node) =>
    known.some(
      ({family, name, isParallel}) =>
        name === subset && (family === null || family === familyOf(type)) && isParallel(node),
    );
}
