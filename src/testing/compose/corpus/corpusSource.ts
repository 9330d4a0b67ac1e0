// Loads a sample stack file and converts it to API requests, in the same format as the requests recorded from
// the Docker CLI.
import { readdirSync, readFileSync } from 'node:fs'
import type { StackSource } from '../../../shared/model/swarm/stack.ts'
import { withObjectIds } from '../../../main/core/compose/convert/secretsAndConfigs.ts'
import { loadStack } from '../../../main/core/compose/loadStack.ts'
import { type Json, stackRequests } from '../../../main/core/compose/buildDeployRequests.ts'
import { relativePosixPath } from '../../../main/core/platform/paths.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import { corpusPath } from './goldens.ts'
import { corpusEnv, corpusFolder, sortRequests, sortUnstableLists } from './recordCliRequests.ts'
import type { RecordedRequest } from './recordingEngine.ts'

/** @param name the file name without `.yml` */
export function corpusSource(folder: string, name: string): StackSource {
  const paths = readdirSync(corpusPath(folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relativePosixPath(corpusPath(folder), `${entry.parentPath}/${entry.name}`))
    .filter((path) => path === `${name}.yml` || path.includes('/') || !path.endsWith('.yml'))
  return textSource(
    Object.fromEntries([...paths].map((path) => [path, readFileSync(corpusPath(folder, path), 'utf8')])),
    `${name}.yml`,
  )
}

export const textSource = (files: Readonly<Record<string, string>>, compose: string): StackSource => ({
  files: Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
  compose: [compose],
  env: { ...corpusEnv, PWD: corpusFolder },
  profiles: [],
})

export interface Outcome {
  /** The first error message, or null if the stack can be deployed. */
  readonly refused: string | null
  readonly requests: readonly RecordedRequest[]
}

/** Loads and converts the source, as a deploy does before it contacts Docker. */
export function outcomeOf(source: StackSource, apiVersion: string): Outcome {
  const { file, problems } = loadStack(source)
  const error = problems.find(({ severity }) => severity === 'error')
  if (error !== undefined || file === null) {
    return { refused: error?.message ?? 'It cannot be read.', requests: [] }
  }
  try {
    return { refused: null, requests: requestsOf(stackRequests(file, 's', apiVersion)) }
  } catch (thrown) {
    return { refused: errorMessage(thrown), requests: [] }
  }
}

/**
 * Builds the requests with the same format and IDs that `recordingEngine` uses, so that tests can compare the
 * two sets of requests.
 */
function requestsOf(desired: ReturnType<typeof stackRequests>): readonly RecordedRequest[] {
  const post = (kind: string, body: Json): RecordedRequest => ({
    method: 'POST',
    path: `/${kind}/create`,
    query: {},
    body: sortUnstableLists(JSON.parse(JSON.stringify(body))),
  })
  const ids = (
    kind: 'secret' | 'config',
    declared: readonly { readonly name: string }[],
    external: readonly string[],
  ) =>
    Object.fromEntries(
      [...declared.map(({ name }) => name), ...external].map((name) => [name, `${kind}-id-of-${name}`]),
    )
  const objectIds = {
    secrets: ids('secret', desired.secrets, desired.externalSecrets),
    configs: ids('config', desired.configs, desired.externalConfigs),
  }
  return sortRequests([
    ...desired.networks.map(({ body }) => post('networks', body)),
    ...desired.secrets.map(({ body }) => post('secrets', body)),
    ...desired.configs.map(({ body }) => post('configs', body)),
    ...desired.services.map(({ spec }) => post('services', withObjectIds(spec, objectIds))),
  ])
}
