// Swarmdeck keeps shared state in Docker configs with a reserved name prefix. Only these calls can list or create
// them: the calls in `objects.ts` hide them.
import { z } from 'zod'
import type { Engine } from '../engine.ts'
import { labelMap, parseRecord, text } from '../fieldSchemas.ts'
import { isNotFound, orNull } from '../notFound.ts'
import { getList, pathOf, post, remove, type Filters } from './request.ts'
import { AppError } from '#shared/errors.ts'
import { isOutOfSequence } from '../retryOnConflict.ts'
import { trackWrites } from '../trackWrites.ts'

/** Short, because each character adds about 40 entries to `USER_CONFIG_FILTER`. It sorts last in `docker config ls`. */
export const RESERVED_PREFIX = 'z-.'
const NAME_PREFIX = `${RESERVED_PREFIX}swarmdeck-`
const about = 'Swarmdeck’s data in the swarm'

/** The audit log must not list these configs. */
const untracked = <T>(write: () => T): T => trackWrites(() => {}, write)

export const isReservedName = (name: string): boolean => name.toLowerCase().startsWith(RESERVED_PREFIX)

/** Removes the prefix from the name of a Docker config. */
export const toInternalName = (name: string): string => name.slice(NAME_PREFIX.length)

const ALPHANUMERIC = 'abcdefghijklmnopqrstuvwxyz0123456789'.split('')

/**
 * GET /configs includes the contents and has no negative filter, so this lists every prefix but the reserved one.
 * Docker ignores case. Its index ends each name with NUL, so `z\0` matches only the name `z`.
 */
export const USER_CONFIG_FILTER: Filters = {
  name: [
    ...ALPHANUMERIC.filter((first) => first !== 'z'),
    ...[...ALPHANUMERIC, '_', '.', '\0'].map((second) => `z${second}`),
    ...[...ALPHANUMERIC, '_', '-'].map((third) => `z-${third}`),
  ],
}

type Labels = Readonly<Record<string, string>>

export interface InternalConfig {
  readonly id: string
  readonly version: number
  /** Without the prefix. */
  readonly name: string
  readonly labels: Labels
  readonly data: Buffer
  /** On the manager's clock. */
  readonly updatedAtMs: number
}

const configRecord = z.object({
  ID: z.string(),
  Version: z.object({ Index: z.number() }),
  UpdatedAt: text,
  Spec: z.object({ Name: z.string(), Labels: labelMap, Data: text }),
})

export async function listInternalConfigs(
  engine: Engine,
  namePrefixes: readonly string[],
  signal: AbortSignal,
  labels?: Labels,
): Promise<InternalConfig[]> {
  const filters = {
    name: namePrefixes.map((prefix) => NAME_PREFIX + prefix),
    ...(labels && { label: Object.entries(labels).map((each) => each.join('=')) }),
  }
  return (await getList(engine, '/configs', about, signal, { filters })).map((raw) => {
    const { ID, Version, UpdatedAt, Spec } = parseRecord(configRecord, raw, 'a config')
    return {
      id: ID,
      version: Version.Index,
      name: toInternalName(Spec.Name),
      labels: Spec.Labels,
      data: Buffer.from(Spec.Data, 'base64'),
      updatedAtMs: Date.parse(UpdatedAt),
    }
  })
}

/**
 * Returns the new config's ID, or null if the name is taken. Of several simultaneous calls, only one succeeds.
 * @param data Docker requires at least one byte
 */
export async function createInternalConfig(
  engine: Engine,
  { name, labels, data = Buffer.from('-') }: { name: string; labels: Labels; data?: Buffer | undefined },
  signal: AbortSignal,
): Promise<string | null> {
  const body = { Name: NAME_PREFIX + name, Labels: labels, Data: data.toString('base64') }
  try {
    const response = await untracked(() => post(engine, { path: '/configs/create', body, about }, signal))
    return parseRecord(configRecord.pick({ ID: true }), response, 'a config').ID
  } catch (error) {
    if (error instanceof AppError && error.code === 'engine.conflict') return null
    throw error
  }
}

/** Returns false if the config was changed or removed after it was read. */
export async function relabelInternalConfig(
  engine: Engine,
  { id, name, version }: InternalConfig,
  labels: Labels,
  signal: AbortSignal,
): Promise<boolean> {
  const body = { Name: NAME_PREFIX + name, Labels: labels }
  try {
    const path = `${pathOf('config', id)}/update`
    await untracked(() => post(engine, { path, query: { version }, body, about }, signal))
    return true
  } catch (error) {
    if (isNotFound(error) || isOutOfSequence(error)) return false
    throw error
  }
}

export async function removeInternalConfig(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
  await orNull(untracked(() => remove(engine, pathOf('config', id), about, signal)))
}
