// Records the requests that a Docker CLI sends to deploy a stack. The CLI iterates over Go maps, so its
// request order changes between runs. The recorded requests are therefore sorted, which makes recordings
// comparable.
import { resolve } from 'node:path'
import { z } from 'zod'
import { type DockerCli, runCli } from './dockerCli.ts'
import { type RecordedRequest, recordingEngine, type RecordingOptions } from './recordingEngine.ts'

export interface Recording {
  /** The CLI version, such as `20.10.24`. */
  readonly cli: string
  /** The CLI's error output, or null if the deploy succeeded. */
  readonly refused: string | null
  readonly requests: readonly RecordedRequest[]
}

/** All recordings of one stack file, keyed by Docker API version. */
export type Recordings = Readonly<Record<string, Recording>>

/** The environment variables that are set when the sample stack files are deployed. */
export const corpusEnv = { GIVEN: 'given value', EMPTY: '', HOME: '/home/reader' }
/** The networks, secrets and configs that the sample stack files declare as external. */
export const corpusExisting = {
  networks: ['outside', 'host', 'none', 'proxy'],
  secrets: ['outside', 'outside2'],
  configs: ['outside'],
} satisfies RecordingOptions['existing']
/** The stack file's folder differs between computers, so recordings replace it with this path. */
export const corpusFolder = '/stack'

export interface DeployOptions {
  readonly folder: string
  readonly file: string
  readonly apiVersion: string
  readonly args?: readonly string[]
  /** Secrets that exist before the deployment, in addition to the secrets in `corpusExisting`. */
  readonly secrets?: readonly string[]
}

/** Deploys one stack file to a new fake Docker daemon and returns the requests that the CLI sent. */
export async function record(cli: DockerCli, options: DeployOptions): Promise<Recording> {
  const engine = await recordingEngine({
    apiVersion: options.apiVersion,
    existing: { ...corpusExisting, secrets: [...corpusExisting.secrets, ...(options.secrets ?? [])] },
  })
  try {
    const result = await runCli(
      cli.path,
      ['-H', engine.host, 'stack', 'deploy', ...(options.args ?? []), '-c', options.file, 's'],
      options.folder,
      corpusEnv,
    )
    const refused = result.code === 0 ? null : extractError(result.stderr)
    return {
      cli: cli.version,
      refused,
      // The CLI may send some requests before it rejects a file, but Swarmdeck sends none. Discard them, so
      // that the results are comparable.
      requests: refused === null ? sortRequests(replaceLocalPaths(engine.requests, options.folder)) : [],
    }
  } finally {
    await engine.close()
  }
}

const extractError = (stderr: string): string =>
  stderr
    .split('\n')
    .filter((line) => line.trim() !== '' && !/detach=false|level=warning|^Ignoring /.test(line))
    .join(' ')

function replaceLocalPaths(requests: readonly RecordedRequest[], folder: string): readonly RecordedRequest[] {
  const text = JSON.stringify(requests).replaceAll(resolve(folder), corpusFolder)
  return z.custom<RecordedRequest[]>().parse(JSON.parse(text))
}

const kindOrder = ['networks', 'secrets', 'configs', 'services']

/**
 * Sorts requests by object type and name. Also sorts the ports, secrets and configs within each request,
 * because the CLI can send them in an unpredictable order. This happens if two ports have the same published
 * number, or if a secret or config is referenced twice.
 */
export const sortRequests = (requests: readonly RecordedRequest[]): RecordedRequest[] =>
  requests
    .map((each) => ({ ...each, body: sortUnstableLists(each.body) }))
    .toSorted((a, b) => rank(a) - rank(b) || compare(keyOf(a), keyOf(b)))

const rank = ({ path }: RecordedRequest): number => kindOrder.indexOf(path.split('/')[1] ?? '')
const keyOf = (request: RecordedRequest): string =>
  `${isObject(request.body) ? String(request.body['Name']) : ''} ${request.path}`
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const unstableListKeys = ['Ports', 'Secrets', 'Configs']

export function sortUnstableLists(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortUnstableLists)
  if (!isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      key,
      unstableListKeys.includes(key) && Array.isArray(inner)
        ? inner
            .map((each: unknown) => JSON.stringify(sortedKeys(each)))
            .toSorted()
            .map((each): unknown => JSON.parse(each))
        : sortUnstableLists(inner),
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
