// Shared state and helpers for exporting a deployed stack as a file.
import { formatDuration } from '../../../../shared/text/units.ts'
import type { LiveFileObject, LiveNetwork, LiveStack } from './liveRecords.ts'
import { Keys } from './names.ts'

export type Tree = Record<string, unknown>

export interface Exporting {
  readonly live: LiveStack
  readonly notes: string[]
  readonly keys: {
    readonly networks: Keys
    readonly volumes: Keys
    readonly secrets: Keys
    readonly configs: Keys
  }
  /** The top-level sections of the file. */
  readonly networks: Tree
  readonly volumes: Tree
  readonly secrets: Tree
  readonly configs: Tree
  /** Additional files to export, by path. */
  readonly files: Map<string, Uint8Array>
  /** Requires at least version 3.`version` of the file format. */
  needs(version: number): void
  /** For example `3.8`. */
  version(): string
}

export function exporting(live: LiveStack): Exporting {
  // Every CLI since 20.10 supports version 3.8.
  let minor = 8
  return {
    live,
    notes: [],
    keys: {
      networks: new Keys(live.stack),
      volumes: new Keys(live.stack),
      secrets: new Keys(live.stack),
      configs: new Keys(live.stack),
    },
    networks: {},
    volumes: {},
    secrets: {},
    configs: {},
    files: new Map(),
    needs: (version) => {
      minor = Math.max(minor, version)
    },
    version: () => `3.${minor}`,
  }
}

export const networkOf = ({ live }: Exporting, target: string): LiveNetwork | undefined =>
  live.networks.find(({ Id, Name }) => Id === target || Name === target)

export const objectOf = (
  all: readonly LiveFileObject[],
  id: string,
  name: string,
): LiveFileObject | undefined => all.find(({ ID }) => ID === id) ?? all.find(({ Spec }) => Spec.Name === name)

export const unless = <T>(value: T, standard: T | null | undefined): T | undefined =>
  value === standard || value === null || value === undefined ? undefined : value

/** For example `1m30s`. */
export const durationOut = (nanoseconds: number | null | undefined): string | undefined =>
  nanoseconds === null || nanoseconds === undefined ? undefined : formatDuration(nanoseconds)

export const filled = <T extends object>(value: T | null | undefined): T | undefined =>
  value === null || value === undefined || Object.keys(value).length === 0 ? undefined : value

/** Returns undefined if all of the tree's values are undefined. */
export const said = (tree: Tree): Tree | undefined =>
  Object.values(tree).some((value) => value !== undefined) ? tree : undefined

export function without(
  labels: Readonly<Record<string, string>>,
  ...keys: readonly string[]
): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).filter(([key]) => !keys.includes(key)))
}
