// For tests: what a docker CLI sends when it deploys a stack file, in an order of its own making: the CLI's own differs
// from run to run, since it walks over maps.
import { resolve } from 'node:path'
import { z } from 'zod'
import { type DockerCli, runCli } from './dockerCli.ts'
import { type Recorded, recordingEngine, type RecordingOptions } from './recordingEngine.ts'

export interface Recording {
  /** Of the CLI, as `20.10.24`. */
  readonly cli: string
  /** What it says where it refuses; null where it deployed. */
  readonly refused: string | null
  readonly requests: readonly Recorded[]
}

/** All recordings of one file, by the engine's API version. */
export type Recordings = Readonly<Record<string, Recording>>

/** The variables that the corpus is deployed with. */
export const corpusEnv = { GIVEN: 'given value', EMPTY: '', HOME: '/home/reader' }
/** What the corpus names as made by others. */
export const corpusExisting = {
  networks: ['outside', 'host', 'none', 'proxy'],
  secrets: ['outside', 'outside2'],
  configs: ['outside'],
} satisfies RecordingOptions['existing']
/** Stands for the folder of the file, which is another one on every machine. */
export const corpusFolder = '/stack'

export interface DeployOptions {
  readonly folder: string
  readonly file: string
  readonly apiVersion: string
  readonly args?: readonly string[]
  /** Secrets that are there besides those of the corpus. */
  readonly secrets?: readonly string[]
}

/** Deploys one file once, to an engine that has nothing of it. */
export async function record(cli: DockerCli, options: DeployOptions): Promise<Recording> {
  const engine = await recordingEngine({
    apiVersion: options.apiVersion,
    existing: { ...corpusExisting, secrets: [...corpusExisting.secrets, ...(options.secrets ?? [])] },
  })
  try {
    const answer = await runCli(
      cli.path,
      ['-H', engine.host, 'stack', 'deploy', ...(options.args ?? []), '-c', options.file, 's'],
      options.folder,
      corpusEnv,
    )
    const refused = answer.code === 0 ? null : refusalOf(answer.stderr)
    return {
      cli: cli.version,
      refused,
      // What is sent before it refuses is of no use: nothing is sent here then
      requests: refused === null ? inOrder(movedTo(engine.requests, options.folder)) : [],
    }
  } finally {
    await engine.close()
  }
}

const refusalOf = (stderr: string): string =>
  stderr
    .split('\n')
    .filter((line) => line.trim() !== '' && !/detach=false|level=warning|^Ignoring /.test(line))
    .join(' ')

/** Paths of this machine taken out. */
function movedTo(requests: readonly Recorded[], folder: string): readonly Recorded[] {
  const text = JSON.stringify(requests).replaceAll(resolve(folder), corpusFolder)
  return z.custom<Recorded[]>().parse(JSON.parse(text))
}

const kindOrder = ['networks', 'secrets', 'configs', 'services']

/**
 * By kind and name. What the CLI itself sorts unstably is in one order: ports published under the same number, and uses of
 * the same secret or config.
 */
export const inOrder = (requests: readonly Recorded[]): Recorded[] =>
  requests
    .map((each) => ({ ...each, body: settled(each.body) }))
    .toSorted((a, b) => rank(a) - rank(b) || compare(keyOf(a), keyOf(b)))

const rank = ({ path }: Recorded): number => kindOrder.indexOf(path.split('/')[1] ?? '')
const keyOf = (request: Recorded): string =>
  `${isObject(request.body) ? String(request.body['Name']) : ''} ${request.path}`
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const unstable = ['Ports', 'Secrets', 'Configs']

/** A body with the lists that the CLI leaves in no certain order in one that is. */
export function settled(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(settled)
  if (!isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      key,
      unstable.includes(key) && Array.isArray(inner)
        ? inner
            .map((each: unknown) => JSON.stringify(sortedKeys(each)))
            .toSorted()
            .map((each): unknown => JSON.parse(each))
        : settled(inner),
    ]),
  )
}

const sortedKeys = (value: unknown): unknown =>
  isObject(value)
    ? Object.fromEntries(
        Object.entries(value)
          .map(([key, inner]): [string, unknown] => [key, sortedKeys(inner)])
          .toSorted(([a], [b]) => compare(a, b)),
      )
    : value
