// One volume on one engine: looked at, created, removed; and the ended containers of tasks that still hold it.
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
  /** With the real password where there is one. */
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

/** GET /volumes/{name}; null where there is none. */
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
 * POST /volumes/create. An engine answers a name that is taken with the volume it has, whatever its options: so it is
 * asked first. Errors: `object.name` where another one has the name.
 * @returns false where the very same one was there
 */
export async function createVolume(engine: Engine, wish: VolumeWish, signal: AbortSignal): Promise<boolean> {
  const there = await volumeOn(engine, wish.name, signal)
  if (there !== null) {
    if (isSameVolume(there, wish)) return false
    throw new AppError('object.name', `There is a volume ${wish.name} already, with other options.`, {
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
  /** Or about to: a task's container is made a moment before it is started. */
  readonly running: boolean
  /** Of a task of a service, or of a copy that was cut off: nobody starts it again once it has ended. */
  readonly task: boolean
  /** Of a copy that was begun from here. */
  readonly copy: boolean
}

const start = z.object({ State: z.object({ Status: text, ExitCode: z.number().nullish(), Error: text }) })

/** The program that makes the container of a copy starts it at once, unless it was killed in between; milliseconds. */
const startedWithinMs = 3000

/**
 * GET /containers/{id}/json. Whether nothing will start one that was made and does not run: it was started in vain, or its
 * program is gone.
 */
async function staysDown(engine: Engine, id: string, isCopy: boolean, signal: AbortSignal): Promise<boolean> {
  const about = 'a container that was made'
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
    // Gone by now.
    if (error instanceof AppError && error.code === 'engine.notFound') return true
    throw error
  }
}

/** GET /containers/json with the volume as its filter. */
export async function holdersOf(engine: Engine, volume: string, signal: AbortSignal): Promise<Holder[]> {
  const about = `what uses volume ${volume}`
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
 * DELETE /volumes/{name}. @param endedToo removes the ended containers of tasks that hold it first; nothing starts those
 * again, but their logs go. Errors: `volume.inUse` naming who has it.
 * @returns false where it was not there any more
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
        { method: 'DELETE', path: `/containers/${id}`, about: 'an ended container' },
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
      ? 'ended containers of tasks still hold it'
      : 'containers use it'
  return new AppError(
    'volume.inUse',
    `${name} stays: ${what} (${names}${holders.length > 3 ? ', …' : ''}).`,
    {
      // One that a cut-off migration has left ends by itself, too.
      ...(isCopied ? { hint: 'Try again when that has ended.' } : {}),
      ...(isEnded ? { hint: 'Remove it by force: the ended containers go along, with their logs.' } : {}),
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
