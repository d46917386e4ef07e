export const setUps: readonly {
  readonly name: string;
  readonly title: string;
  readonly page: string;
  readonly real: string;
  readonly emulated?: string;
  readonly files: readonly string[];
  readonly only?: string;
  readonly packages: readonly string[];
}[];
