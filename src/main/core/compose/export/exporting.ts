// What every part of writing a live stack as a file shares: the sections it fills and the notes it leaves.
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
  /** Sections of the file, by key. */
  readonly networks: Tree
  readonly volumes: Tree
  readonly secrets: Tree
  readonly configs: Tree
  /** Files that go along, by path. */
  readonly files: Map<string, Uint8Array>
  /** Raises the version of the file format, which is as low as fits. */
  needs(version: number): void
  /** As in `3.8`. */
  version(): string
}

export function exporting(live: LiveStack): Exporting {
  // What every CLI from 20.10 on reads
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

/** `value` where it is not what it is by default, else nothing. */
export const unless = <T>(value: T, standard: T | null | undefined): T | undefined =>
  value === standard || value === null || value === undefined ? undefined : value

/** As in `1m30s`; nothing where nothing is said. */
export const durationOut = (nanoseconds: number | null | undefined): string | undefined =>
  nanoseconds === null || nanoseconds === undefined ? undefined : formatDuration(nanoseconds)

/** A list or mapping that holds something, else nothing. */
export const filled = <T extends object>(value: T | null | undefined): T | undefined =>
  value === null || value === undefined || Object.keys(value).length === 0 ? undefined : value

/** A tree in which something is said, else nothing. */
export const said = (tree: Tree): Tree | undefined =>
  Object.values(tree).some((value) => value !== undefined) ? tree : undefined

export function without(
  labels: Readonly<Record<string, string>>,
  ...keys: readonly string[]
): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).filter(([key]) => !keys.includes(key)))
}
