// Prevents updating a database to an image that may be incompatible with its data files.
import { z } from 'zod'
import {
  engines,
  formatMajorVersion,
  majorOf,
  missingVersionMessage,
} from '#shared/databases/databaseEngines.ts'
import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import { findDataStore, type Versioning } from '#shared/databases/dataStores.ts'
import {
  baseImageOf,
  databaseKindOf,
  databaseStorage,
  dataStoreOf,
} from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import { stableStringify } from '#shared/util/json.ts'
import { runsToCompletion } from '#shared/model/swarm/service.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'

const labels = z.record(z.string(), z.string()).catch({})
const labelsOf = (spec: RawSpec) => labels.parse(spec['Labels'])
const engineOf = (spec: RawSpec) => readDatabaseRecord(labelsOf(spec))?.engine

/**
 * Returns an `input.invalid` error if a change would switch a database that Swarmdeck manages to another major
 * version. If that version is known, the error's `details.raise` holds the arguments for the upgrade action.
 */
export function checkManagedVersion(before: RawSpec, after: RawSpec, isRollback: boolean): AppError | null {
  const engine = engineOf(before)
  const [from, to] = [imageOf(before), imageOf(after)]
  if (engine === undefined || from === to) return null
  const describeMounts = (spec: RawSpec): string =>
    stableStringify(spec.TaskTemplate.ContainerSpec?.['Mounts'])
  if (isRollback && describeMounts(before) !== describeMounts(after))
    return new AppError(
      'input.invalid',
      `A rollback would switch ${before.Name} to a different database version, which uses a different data volume.`,
      {
        field: 'service',
        hint: 'On the service’s Database tab, choose “Switch…” next to the version you want.',
      },
    )
  if (isRollback || [null, majorOf(engine, to)].includes(majorOf(engine, from))) return null
  const prefix = `The data in ${before.Name} was written by ${formatMajorVersion(engine, from)}`
  if (majorOf(engine, to) === null)
    return new AppError(
      'input.invalid',
      `${prefix}, but the new image tag does not specify a major version.`,
      {
        field: 'image',
        hint: missingVersionMessage(engine),
      },
    )
  return new AppError(
    'input.invalid',
    `${prefix}. Changing the image does not migrate the data to ${majorOf(engine, to)}.`,
    {
      field: 'image',
      hint: 'Choose “Upgrade…” on the app’s page or on the service’s Database tab. The upgrade dumps the data and loads it into a new volume.',
      details: { raise: { service: before.Name, image: to } },
    },
  )
}

function findVersioning(spec: RawSpec, image: string): Versioning | null {
  const isClient =
    databaseKindOf(baseImageOf(imageOf(spec), labelsOf(spec)), {}) !== null && databaseStorage(spec) === null
  if (isClient) return null
  const engine = engineOf(spec)
  const store =
    findDataStore(image) ?? dataStoreOf(engine ? engines[engine].repository : image, labelsOf(spec))
  return store?.versioning ?? null
}

/**
 * Reads the major version from the image tag. Returns null for a tag that can point to several major
 * versions, such as `latest`, `lts` or `mariadb:11`.
 */
function readMajor(versioning: Versioning, image: string): string | null {
  const tag = parseImage(image).tag ?? ''
  const leadingVersion = /^(?:(?:latest-)?v)?(\d+(?:\.\d+)*)(?:[-_]|$)/.exec(tag)?.[1]
  const suffix = versioning.isPostgres ? /(?:^|[-_])pg(\d+(?:\.\d+)?)/.exec(tag)?.[1] : undefined
  const numbers = (suffix ?? (versioning.isExtension ? undefined : leadingVersion))?.split('.') ?? []
  const first = Number(numbers[0])
  // A number below 9 is probably the version of a product built on PostgreSQL, not of PostgreSQL itself.
  if (versioning.isPostgres && first < 9) return null
  const partCount = first < (versioning.twoPartsBefore ?? 0) ? 2 : versioning.majorParts
  return numbers.length < partCount ? null : numbers.slice(0, partCount).join('.')
}

const exampleImage = (image: string, { example }: Versioning): string =>
  `${image.replace(/:[^:/]+$/, '')}:${example}`

/**
 * Checks whether an automatic image update is safe for a database. If the major version may change, this
 * returns an `input.invalid` error with both versions in `details.majorVersion`.
 * @param next the new image, including its digest
 * @param after the new spec, whose labels name a built image's base
 */
export function checkMajorVersion(before: RawSpec, next: string, after = before): AppError | null {
  const running = imageOf(before)
  const { digest } = parseImage(next)
  if (next === running || (digest !== null && digest === parseImage(running).digest)) return null
  // Version 0.3 did not label a built database.
  const current = baseImageOf(running, { ...labelsOf(after), ...labelsOf(before) })
  const image = baseImageOf(next, labelsOf(after))
  const versioning = findVersioning(before, current) ?? findVersioning(before, image)
  if (versioning === null) return null
  const from = readMajor(versioning, current)
  const to = readMajor(findVersioning(before, image) ?? versioning, image)
  if (from !== null && from === to) return null
  const details = { majorVersion: { from, to } }
  if (from !== null && to !== null)
    return new AppError(
      'input.invalid',
      `${before.Name} was not updated: ${withoutDigest(image)} would change the database from major version ${from} to ${to}.`,
      {
        hint: 'Back up the data and upgrade the database yourself, or use a tag with the database’s current major version.',
        details,
      },
    )
  const floatingImage = withoutDigest(from === null ? current : image)
  return new AppError(
    'input.invalid',
    `${before.Name} was not updated: ${floatingImage} does not specify a major version, so the new image may be unable to read the data. Use a tag in the form ${exampleImage(floatingImage, versioning)}.`,
    {
      hint: 'Check which version the database runs, then manually change the service’s image tag to that version.',
      details,
    },
  )
}

/**
 * Returns an error if a database uses a tag such as `latest` without a digest, because any new task could pull a
 * different major version. Jobs are exempt, because they only run a client such as pg_dump.
 */
export function checkFloatingDatabase(spec: RawSpec): AppError | null {
  const image = imageOf(spec)
  // A built image's tag is a hash, which never moves.
  if (parseImage(image).digest !== null || baseImageOf(image, labelsOf(spec)) !== image) return null
  const versioning = findVersioning(spec, image)
  if (versioning === null || readMajor(versioning, image) !== null) return null
  if (runsToCompletion(normalizeService({ ID: spec.Name, Version: { Index: 0 }, Spec: spec }))) return null
  return new AppError(
    'input.invalid',
    `${spec.Name} was not changed: ${image} does not specify a major version or a digest, so a new task could start a different major version of the database.`,
    {
      hint: `Check which version the database runs, then change the service to a tag in the form ${exampleImage(image, versioning)}.`,
      details: { majorVersion: { from: null, to: null } },
    },
  )
}

/**
 * Limits an automatic update to patch versions for databases with a two-part major version. For example,
 * MySQL 8.0 to 8.4 looks like a minor update, but changes the data format.
 */
export function limitUpdateStep(spec: RawSpec, step: 'patch' | 'minor'): 'patch' | 'minor' {
  const image = imageOf(spec)
  const versioning = findVersioning(spec, image)
  if (versioning === null) return step
  return versioning.majorParts === 2 || readMajor(versioning, image)?.includes('.') ? 'patch' : step
}
