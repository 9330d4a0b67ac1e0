// Which version of the format a file says it is of.
import type { ComposePlace } from '../../../../shared/model/stack.ts'
import { newestMinor } from '../../../../shared/compose/composeKeys.ts'
import type { Problems } from './problems.ts'
import { at, type MapTree, placeOf } from './tree.ts'

export interface FormatVersion {
  /** As written; empty where none is. */
  readonly written: string
  /** Of 3.x; null where it is of no version that Swarm takes. */
  readonly minor: number | null
  readonly place: ComposePlace | null
}

/** Says what is wrong with it, too. A version that is no text is told when the keys are checked. */
export function versionOf(tree: MapTree, problems: Problems): FormatVersion {
  const found = at(tree, 'version')
  const written = found?.kind === 'leaf' ? found.shown : ''
  const place = found === undefined ? null : placeOf(found.span)
  if (written === '' || written === '3') return { written, minor: newestMinor, place }
  const minor = /^3\.(\d|1[0-3])$/.exec(written)?.[1]
  if (minor !== undefined) return { written, minor: Number(minor), place }
  const old = /^[12](?:\.\d+)?$/.test(written)
  problems.error(
    'version',
    ['version'],
    found?.span ?? null,
    old
      ? `Version ${written} is for one machine; Swarm takes 3.0 to 3.${newestMinor}.`
      : `There is no version ${written} of the format that Swarm takes.`,
    old
      ? 'Adapt the file to Swarm, or write version: "3.8".'
      : `Write version: "3.8", or anything from 3.0 to 3.${newestMinor}.`,
  )
  return { written, minor: null, place }
}

/** As the CLI compares and prints them. */
export const normalVersion = (written: string): string =>
  written === '' || written === '3' ? `3.${newestMinor}` : written
