// Engine API calls that inspect, create and remove a volume on one node.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { listOf, parseRecord, text } from '../../core/docker/fields.ts'
import { copyLabel } from './copyData.ts'
import { pause } from '../../../shared/util/pause.ts'

export interface VolumeWish {
  readonly name: string
  readonly driver: string
  /** Contains the unmasked password, if any. */
  readonly options: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
}

const found = z.object({
  Name: z.string(),
  Driver: text,
  Options: z
    .record(z.string(), z.string())
    .nullish()
    .transform((value) => value ?? {}),
})

const pathOf = (name: string): string => `/volumes/${encodeURIComponent(name)}`

/** Returns null if the volume does not exist. */
export async function volumeOn(
  engine: Engine,
  name: string,
  signal: AbortSignal,
): Promise<z.infer<typeof found> | null> {
  const about = `volume ${name}`
  try {
    return parseRecord(
      found,
      await engineRequest(engine, { method: 'GET', path: pathOf(name), about }, signal),
      about,
    )
  } catch (error) {
    if (error instanceof AppError && error.code === 'engine.notFound') return null
    throw error
  }
}

export const isSameVolume = (there: z.infer<typeof found>, wish: VolumeWish): boolean =>
  there.Driver === wish.driver &&
  Object.keys({ ...there.Options, ...wish.options }).every((key) => there.Options[key] === wish.options[key])

/**
 * Returns false if an identical volume already exists. Checks first, because Docker reports success for a taken
 * name even if the options differ. Errors: `object.name` if they do.
 */
export async function createVolume(engine: Engine, wish: VolumeWish, signal: AbortSignal): Promise<boolean> {
  const there = await volumeOn(engine, wish.name, signal)
  if (there !== null) {
    if (isSameVolume(there, wish)) return false
    throw new AppError('object.name', `A volume named ${wish.name} already exists with different options.`, {
      hint: 'Choose another name, or migrate that volume.',
    })
  }
  await engineRequest(
    engine,
    {
      method: 'POST',
      path: '/volumes/create',
      body: { Name: wish.name, Driver: wish.driver, DriverOpts: wish.options, Labels: wish.labels },
      about: `volume ${wish.name}`,
    },
    signal,
  )
  return true
}

const container = z.object({
  Id: z.string(),
  Names: z
    .array(z.string())
    .nullish()
    .transform((names) => names ?? []),
  State: text,
  Labels: z.record(z.string(), z.string()).nullish(),
})
export interface Holder {
  readonly id: string
  readonly name: string
  /** Also true for a container that was just created and is about to start. */
  readonly running: boolean
  /** True for task and copy containers, which are never restarted after they exit. */
  readonly task: boolean
  /** True if Swarmdeck created the container to copy a volume. */
  readonly copy: boolean
}

const start = z.object({ State: z.object({ Status: text, ExitCode: z.number().nullish(), Error: text }) })

/** Swarmdeck starts a copy container right after creating it, unless it crashes in between. */
const startedWithinMs = 3000

/** For a container in the `created` state: true if it failed to start, or if its creator has crashed. */
async function staysDown(engine: Engine, id: string, isCopy: boolean, signal: AbortSignal): Promise<boolean> {
  const about = 'a created container'
  const request = { method: 'GET', path: `/containers/${id}/json`, about } as const
  const look = async (): Promise<z.infer<typeof start>['State']> =>
    parseRecord(start, await engineRequest(engine, request, signal), about).State
  try {
    const { ExitCode, Error: why } = await look()
    if ((ExitCode ?? 0) !== 0 || why !== '') return true
    if (!isCopy) return false
    await pause(startedWithinMs, signal)
    return (await look()).Status === 'created'
  } catch (error) {
    // The container was removed after it was listed.
    if (error instanceof AppError && error.code === 'engine.notFound') return true
    throw error
  }
}

export async function holdersOf(engine: Engine, volume: string, signal: AbortSignal): Promise<Holder[]> {
  const about = `the containers that use volume ${volume}`
  const answer = await engineRequest(
    engine,
    {
      method: 'GET',
      path: '/containers/json',
      query: { all: 'true', filters: JSON.stringify({ volume: [volume] }) },
      about,
    },
    signal,
  )
  return Promise.all(
    listOf(answer, about).map(async (raw) => {
      const { Id, Names, State, Labels } = parseRecord(container, raw, about)
      const copy = Labels?.[copyLabel] !== undefined
      const ended =
        State === 'created' ? await staysDown(engine, Id, copy, signal) : ['exited', 'dead'].includes(State)
      return {
        id: Id,
        name: (Names[0] ?? Id.slice(0, 12)).replace(/^\//, ''),
        running: !ended,
        task: ['com.docker.swarm.task.id', copyLabel].some((label) => Labels?.[label] !== undefined),
        copy,
      }
    }),
  )
}

/**
 * Returns false if the volume was already gone. Errors: `volume.inUse`, which names the containers.
 * @param removeStopped first remove the stopped task containers that use it, which also deletes their logs
 */
export async function removeVolume(
  engine: Engine,
  name: string,
  endedToo: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  const holders = await holdersOf(engine, name, signal)
  const removable = holders.filter(({ running, task }) => task && !running)
  const others = endedToo ? holders.filter((each) => !removable.includes(each)) : holders
  if (others.length > 0) throw inUse(name, others)
  for (const { id } of removable) {
    await absentIsFine(
      engineRequest(
        engine,
        { method: 'DELETE', path: `/containers/${id}`, about: 'a stopped container' },
        signal,
      ),
    )
  }
  return absentIsFine(
    engineRequest(engine, { method: 'DELETE', path: pathOf(name), about: `volume ${name}` }, signal),
  )
}

function inUse(name: string, holders: readonly Holder[]): AppError {
  const names = holders
    .map((each) => each.name)
    .slice(0, 3)
    .join(', ')
  const isEnded = holders.every(({ running, task }) => task && !running)
  const isCopied = holders.every(({ running, copy }) => running && copy)
  const what = isCopied
    ? 'it is being copied'
    : isEnded
      ? 'stopped task containers still use it'
      : 'containers use it'
  return new AppError(
    'volume.inUse',
    `${name} cannot be removed: ${what} (${names}${holders.length > 3 ? ', …' : ''}).`,
    {
      // Even a copy left by an interrupted migration finishes on its own.
      ...(isCopied ? { hint: 'Try again when the copy has finished.' } : {}),
      ...(isEnded ? { hint: 'Force the removal to also delete the stopped containers and their logs.' } : {}),
      details: { containers: holders.map((each) => each.name) },
    },
  )
}

async function absentIsFine(removing: Promise<unknown>): Promise<boolean> {
  try {
    await removing
    return true
  } catch (error) {
    if (error instanceof AppError && error.code === 'engine.notFound') return false
    throw error
  }
}
