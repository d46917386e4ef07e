/** Declares a type of resource. docs/internals/development.md shows a whole one. */

import type {Launch} from './run-as.ts';
import {resourceId} from '../../base/common/ids.ts';
import {familyOf, type ResourceTypeName} from '../../base/common/families.ts';
import type {Deadlines} from './deadlines.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {IniSection} from '../read/ini.ts';
import type {KeyTable, Fault} from '../read/key-spec.ts';
import type {LauncherFolder} from './launcher-folder.ts';
import {readSection, type SectionContext} from '../section/section.ts';
import type {ConfigFiles} from '../config-files.ts';
import {actionKeysOf, plainActions, type ActionName} from '../section/action-keys.ts';
import type {ResourceBase} from './base.ts';
import {commonKeys} from '../section/common-keys.ts';
import {valuesOn, type Values} from './values.ts';
import {agreedOf, checkedSettings, type Settings} from '../read/settings.ts';
import type {HostFacts} from '../host-facts.ts';
import type {DiskSource} from '../../base/common/disk-source.ts';
import {readBase, encapsulation} from './read-base.ts';

/** The properties that every resource has, without those of its type. */
export interface AnyResource extends ResourceBase {
  readonly type: ResourceTypeName;
}

/** The data that is needed to read a section. */
export interface ReadOptions {
  /** The node for which the keys are read. */
  readonly node: string;
  /**
   * The container's node name: the first name in the key `encapnodes`. For a resource inside a
   * container, this name selects the `key@NAME` values. If it is null, the host's name (`node`)
   * selects them.
   */
  readonly encapNode: string | null;
  readonly service: string;
  /** Name of the cluster. */
  readonly cluster: string;
  /** All nodes of the service. */
  readonly nodes: readonly string[];
  /**
   * The nodes at the disaster site. They start the service only if an operator orders it. Absent if
   * there are none.
   */
  readonly drpnodes?: readonly string[];
  readonly deadlines: Deadlines;
  /** The launchers, which are the scripts in `SERVICE.d`. Null if this folder does not exist. */
  readonly folder: LauncherFolder | null;
  /** Path of `SERVICE.d`, even if it does not exist. */
  readonly folderPath: string;
  /** The trait of that name. */
  storedOn(resource: AnyResource): readonly DiskSource[];
  readonly report: Report;
}

export interface ResourceDraft<Config extends AnyResource = AnyResource> {
  readonly resource: Config;
  /**
   * The sort key for the start order among resources of the same family, such as `fs` or `app`.
   * Numbers sort first, then strings. Resources with null come last, in file order.
   */
  readonly startOrder: number | string | null;
  /**
   * The number from `stop = N`. It does not change the stop order: resources always stop in reverse
   * start order. It is kept only to warn the user if the numbers ask for a different order.
   */
  readonly stopOrder: number | null;
  /**
   * An extra resource that is added automatically for this one, such as a SCSI reservation. It
   * starts before all other resources of its family.
   */
  readonly implied?: AnyResource;
}

/** What a host must have so that the resource can run there. */
export interface HostNeeds {
  /** Absolute paths of the user's scripts and folders. */
  readonly scripts?: readonly string[];
  /** Programs of the operating system, by name without a path. */
  readonly programs?: readonly string[];
  /** Programs, each with the user, working directory and limits that it runs with. */
  readonly commands?: readonly Launch[];
  /** Alternative programs, such as podman and docker. One of them must be installed. */
  readonly anyProgram?: readonly string[];
  /** Resource agents, as `PROVIDER/NAME`. */
  readonly agents?: readonly string[];
  /** The names of systemd units. */
  readonly units?: readonly string[];
  /** Files with a key or a password. */
  readonly secrets?: readonly string[];
  /**
   * Absolute paths of configuration files that belong to other programs. The contents of these
   * files are checked.
   */
  readonly texts?: readonly string[];
  /**
   * Configuration files of other programs that run as root. Other users must not be able to change
   * them.
   */
  readonly foreignConfigs?: readonly string[];
  /** Names of resources in drbd.conf. */
  readonly drbd?: readonly string[];
  readonly databases?: readonly DatabasePaths[];
}

/** Where the files of a PostgreSQL server are, and who runs it. */
export type DatabasePaths = Readonly<
  Record<'data' | 'programs' | 'configFile' | 'user', string> & {passwordFile: string | null}
> & {
  readonly carried?: Readonly<Partial<Record<'settings' | 'hba' | 'ident', string>>>;
  /** Set if the section names `configFile`, which is otherwise derived from `data`. */
  readonly isConfigFileSet?: true;
};

/**
 * Says which sections belong to a resource type. `section` is the part of the section name before
 * `#`, and `types` has the accepted values of the key `type`. An empty string in `types` accepts a
 * section without this key.
 */
export interface SectionMatch {
  readonly section: string;
  /**
   * `any` matches every value of `type` that no other resource type matches. The value is then
   * validated when the section is read.
   */
  readonly types: readonly string[] | 'any';
}

/** What the checks may ask a type. Without an answer they assume the usual. */
interface Checks<Config> {
  /** True if the device `path` lies on the same storage, and may not exist before the start. */
  makes?(resource: Config, path: string): boolean;
  /** True if it runs on every node, and is promoted on one. Its driver then reads `part`. */
  isPromotable?(resource: Config): boolean;
  /**
   * Whether each instance of a clone may have it. A text names what no two nodes may share, such as
   * an address. If absent, `mayStandBy` decides.
   */
  inClone?(resource: Config): boolean | string;
  /** The interface that this host must have for it. */
  hostInterface?(resource: Config): string | null;
  /** The interface through which clients reach it. The service tracks its carrier. */
  trackedInterface?(resource: Config): string | null;
  /** Checks the enabled resources of this type against the host. There may be none. */
  checkHost?(resources: readonly Config[], facts: HostFacts, report: Report): void;
}

export interface ResourceKind<Config extends AnyResource = AnyResource> extends Checks<Config> {
  readonly type: Config['type'];
  /**
   * The sections that define resources of this type. Empty if such a resource does not come from a
   * section.
   */
  readonly sections: readonly SectionMatch[];
  /** If true, a service with this resource has class `data` unless configured otherwise. */
  readonly holdsData: boolean | ((section: IniSection) => boolean);
  /** The keys that are specific to this type. */
  readonly keys: KeyTable;
  /**
   * Parses the section, and returns a function that builds the resource for a given node. The two
   * steps are separate so that errors in the section are reported once, not for each node.
   */
  open(section: IniSection, context: SectionContext): OpenSection<Config>;
  /** The programs and files that must exist. `ha check` looks for them. */
  needs(resource: Config, files: ConfigFiles): HostNeeds;
  /** True if the resource may be up on two nodes at the same time. */
  mayStandBy(resource: Config): boolean;
  /** Returns why the resource can not run in a container, for an error message. Null if it can. */
  faultInside(resource: Config): string | null;
  /** Returns the type-specific settings that must be the same on all nodes. */
  digest(resource: Config): readonly (string | number | boolean)[];
}

/**
 * A function that returns the resource with the values for one node. If the section is invalid, it
 * returns null, and the error has already been reported.
 */
export type OpenSection<Config extends AnyResource = AnyResource> = (
  options: ReadOptions,
) => ResourceDraft<Config> | null;

/** A resource that has a field for each of the keys. */
export type Resource<Type extends ResourceTypeName, Keys> = ResourceBase & {
  readonly type: Type;
} & Settings<Keys>;

/** A section that is being read for one node. */
export interface Reading<Keys extends KeyTable> extends ReadOptions {
  readonly values: Values<Keys & typeof commonKeys>;
  readonly base: ResourceBase;
  /** Reports a bad value. */
  readonly refuse: (key: keyof Keys & string, fault: Fault) => null;
}

/**
 * The fields of a type, any common ones that it overrides, and its place in the order. Stored
 * resources are compared as text, so the fields must keep their order from release to release.
 */
export type Fields<Config extends AnyResource> = Omit<Config, keyof AnyResource> &
  Partial<AnyResource & Omit<ResourceDraft, 'resource'>>;

/** Keys that several types have, with what they add to the resource. */
export interface Addition {
  readonly keys: KeyTable;
  /** `reading` is a `Reading` of these keys. */
  add(draft: ResourceDraft, reading: never): ResourceDraft;
}

type Optional = 'sections' | 'needs' | 'digest' | 'mayStandBy' | 'faultInside';

/**
 * By default `disk.lv` is a `[disk#N]` with `type = lv`. It needs nothing, its digest has the keys
 * with `agree`, and it can neither stand by nor run in a container.
 */
interface Declaration<Config extends AnyResource, Keys extends KeyTable>
  extends
    Checks<Config>,
    Pick<ResourceKind<Config>, 'type' | 'holdsData'>,
    Partial<Pick<ResourceKind<Config>, Optional>> {
  /** Further names of its section, which need no `type`: `lv` for `[lv#N]`. */
  readonly olderSections?: readonly string[];
  /** The key `type` is added if it only selects this type. */
  readonly keys: Keys;
  readonly addition?: Addition;
  /** The actions that resources of this type support. Default: start and stop. */
  readonly actions?: readonly ActionName[];
  /** Reports errors even if a key is missing or has failed its own check. False after one. */
  check?(reading: Reading<Keys>): boolean;
  /** Computes the fields, if they are not just the settings. Null after an error. */
  read?(settings: Settings<Keys>, reading: Reading<Keys>): Fields<Config> | null;
}

export function defineType<Config extends AnyResource, Keys extends KeyTable>(
  declared: Declaration<NoInfer<Config>, Keys>,
): ResourceKind<Config> {
  const {type, actions: ordered = plainActions} = declared;
  const sections = declared.sections ?? sectionsOf(type, declared.olderSections ?? []);
  const keys = {...withTypeKey(declared.keys, sections), ...declared.addition?.keys};
  const actions = 'mayStandBy' in declared ? [...ordered, 'startstandby' as const] : ordered;
  // The type's own keys come first, and override common keys of the same name.
  const all = {...keys, ...commonKeys, ...actionKeysOf(actions), ...keys};
  return {
    needs: () => ({}),
    mayStandBy: () => false,
    faultInside: () => `resources of type ${type} work only on the host`,
    digest: (resource) => agreedOf(keys, resource),
    ...declared,
    sections,
    keys,
    open(section, context) {
      const read = readSection<typeof all>(section, all, context);
      return (options) => {
        const here = valuesOn<typeof all>(section.name, read, options.node);
        const place = encapsulation(here);
        const values = place.encap ? here.on(options.encapNode ?? options.node) : here;
        const family = familyOf(type);
        const base = readBase(resourceId(section.name), values, {...options, actions, family});
        const refuse: Reading<Keys>['refuse'] = (key, {message, hint}) => {
          options.report('HA_CONF_BAD_VALUE', values.placeOf(key), message, hint);
          return null;
        };
        return draftOf<Config, Keys>(declared, {
          ...options,
          values,
          base: {...base, ...place},
          refuse,
        });
      };
    },
  };
}

function sectionsOf(type: ResourceTypeName, older: readonly string[]): readonly SectionMatch[] {
  const [family = '', word = ''] = type.split('.');
  return [
    {section: family, types: [word]},
    ...older.map((section) => ({section, types: ['', word]})),
  ];
}

function withTypeKey<Keys extends KeyTable>(keys: Keys, sections: readonly SectionMatch[]): Keys {
  const words = sections.flatMap(({types}) => (types === 'any' ? [] : types));
  const choices = [...new Set(words)].filter((word) => word !== '');
  return 'type' in keys || choices.length === 0 ? keys : {type: {type: 'choice', choices}, ...keys};
}

function draftOf<Config extends AnyResource, Keys extends KeyTable>(
  declared: Declaration<Config, Keys>,
  reading: Reading<Keys>,
): ResourceDraft<Config> | null {
  const settings = checkedSettings(declared.keys, reading.values, {report: reading.report});
  if (declared.check?.(reading) === false || settings === null) return null;
  const fields = declared.read === undefined ? settings : declared.read(settings, reading);
  if (fields === null) return null;
  const {startOrder = null, stopOrder = null, implied, ...own} = fields as Fields<AnyResource>;
  const typed = own.type === undefined ? {type: declared.type, ...own} : own;
  const resource = {...reading.base, ...typed} as Config;
  const draft = {resource, startOrder, stopOrder, ...(implied !== undefined && {implied})};
  return (declared.addition?.add(draft, reading as never) ?? draft) as typeof draft;
}

/** The usual words for a bad value. */
export function mustBe(key: string, expected: string, found: string): Fault {
  return {message: `"${key}" must be ${expected}, but is ${quote(found)}`};
}

const inherited = new Map<KeyTable, readonly string[]>();

/** The keys that a section can inherit from [DEFAULT]. */
export function inheritedKeys({keys}: ResourceKind): readonly string[] {
  const known = inherited.get(keys);
  if (known !== undefined) return known;
  const all: KeyTable = {...commonKeys, ...keys};
  const names = Object.keys(all).filter((key) => key !== 'type' && all[key]!.ownOnly !== true);
  inherited.set(keys, names);
  return names;
}
