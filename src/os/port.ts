/**
 * What the product needs from the operating system. Each system has a folder that implements it.
 * Nothing outside of `src/os` names /proc, /sys or an option that only one system has.
 */

export type SystemName = 'linux' | 'freebsd' | 'illumos';

export interface OperatingSystem {
  readonly name: SystemName;
  /** As its makers spell it. */
  readonly title: string;
}
