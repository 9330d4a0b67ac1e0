// Reads and validates a file's format version.
import type { ComposeLocation } from '#shared/model/swarm/stack.ts'
import { LATEST_MINOR_VERSION } from '#shared/compose/composeKeys.ts'
import type { Problems } from './problems.ts'
import { at, type MapTree, placeOf } from './yamlTree.ts'

export interface FormatVersion {
  /** Empty if the file has no version. */
  readonly written: string
  /** The x in 3.x, or null if Swarm does not support the version. */
  readonly minor: number | null
  readonly location: ComposeLocation | null
}

/**
 * Reads the file's `version` and reports an error if it is unsupported. `validateTree` checks that it is a
 * string.
 */
export function versionOf(tree: MapTree, problems: Problems): FormatVersion {
  const found = at(tree, 'version')
  const written = found?.kind === 'leaf' ? found.shown : ''
  const place = found === undefined ? null : placeOf(found.span)
  if (written === '' || written === '3') return { written, minor: LATEST_MINOR_VERSION, location: place }
  const minor = /^3\.(\d|1[0-3])$/.exec(written)?.[1]
  if (minor !== undefined) return { written, minor: Number(minor), location: place }
  const isLegacy = /^[12](?:\.\d+)?$/.test(written)
  problems.error(
    'version',
    ['version'],
    found?.span ?? null,
    isLegacy
      ? `Version ${written} is only for Docker Compose. Swarm supports 3.0 to 3.${LATEST_MINOR_VERSION}.`
      : `Swarm does not support file format version ${written}.`,
    isLegacy
      ? 'Set the version to "3.8". To convert the whole file for Swarm, use swarmdeck up, or “Translate” in the stack editor.'
      : `Set the version to "3.8", or to any version from 3.0 to 3.${LATEST_MINOR_VERSION}.`,
  )
  return { written, minor: null, location: place }
}

/** The Docker CLI treats a missing version and `3` as the latest 3.x version. */
export const normalizeVersion = (written: string): string =>
  written === '' || written === '3' ? `3.${LATEST_MINOR_VERSION}` : written
