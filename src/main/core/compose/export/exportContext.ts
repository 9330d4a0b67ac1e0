// Shared state and helpers for exporting a deployed stack as a file.
import { formatDuration } from '#shared/text/units.ts'
import type { LiveFileObject, LiveNetwork, LiveStack } from './deployedObjectSchemas.ts'
import { KeyAllocator } from './stackFileKeys.ts'

export type Tree = Record<string, unknown>

export interface ExportContext {
  readonly live: LiveStack
  readonly notes: string[]
  readonly keys: {
    readonly networks: KeyAllocator
    readonly volumes: KeyAllocator
    readonly secrets: KeyAllocator
    readonly configs: KeyAllocator
  }
  /** The top-level sections of the file. */
  readonly networks: Tree
  readonly volumes: Tree
  readonly secrets: Tree
  readonly configs: Tree
  /** Additional files to export, by path. */
  readonly files: Map<string, Uint8Array>
  /** Ensures that the exported file uses at least file format 3.`version`. For example, pass 9 for 3.9. */
  requireVersion(version: number): void
  /** Returns the file format version that the export needs, such as `3.8`. */
  version(): string
}

export function createExportContext(live: LiveStack): ExportContext {
  // Every CLI since 20.10 supports version 3.8.
  let minor = 8
  return {
    live,
    notes: [],
    keys: {
      networks: new KeyAllocator(live.stack),
      volumes: new KeyAllocator(live.stack),
      secrets: new KeyAllocator(live.stack),
      configs: new KeyAllocator(live.stack),
    },
    networks: {},
    volumes: {},
    secrets: {},
    configs: {},
    files: new Map(),
    requireVersion: (version) => {
      minor = Math.max(minor, version)
    },
    version: () => `3.${minor}`,
  }
}

export const findNetwork = ({ live }: ExportContext, target: string): LiveNetwork | undefined =>
  live.networks.find(({ Id, Name }) => Id === target || Name === target)

export const findFileObject = (
  all: readonly LiveFileObject[],
  id: string,
  name: string,
): LiveFileObject | undefined => all.find(({ ID }) => ID === id) ?? all.find(({ Spec }) => Spec.Name === name)

export const omitDefault = <T>(value: T, defaultValue: T | null | undefined): T | undefined =>
  value === defaultValue || value === null || value === undefined ? undefined : value

/** Formats nanoseconds as a Compose duration, such as `1m30s`. */
export const exportDuration = (nanoseconds: number | null | undefined): string | undefined =>
  nanoseconds === null || nanoseconds === undefined ? undefined : formatDuration(nanoseconds)

export const omitEmpty = <T extends object>(value: T | null | undefined): T | undefined =>
  value === null || value === undefined || Object.keys(value).length === 0 ? undefined : value

/** Returns undefined if all of the tree's values are undefined. */
export const omitIfUnset = (tree: Tree): Tree | undefined =>
  Object.values(tree).some((value) => value !== undefined) ? tree : undefined

export function omitKeys(
  labels: Readonly<Record<string, string>>,
  ...keys: readonly string[]
): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).filter(([key]) => !keys.includes(key)))
}
