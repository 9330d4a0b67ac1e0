// Deploys a stack twice with the Docker CLI. Records the state after the first deploy, and the requests of the
// second deploy.
// To regenerate the recordings, run:
//   node src/testing/compose/corpus/updates.ts
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'
import { findCli, runCli } from './dockerCli.ts'
import { corpusPath, releases } from './goldens.ts'
import { sortRequests } from './recordCliRequests.ts'
import { type RecordedRequest, recordingEngine } from './recordingEngine.ts'
import type { LiveObject, ResolveImage } from '../../../main/core/compose/convert/updateSpec.ts'

const fakeDigest = (letter: string): string => `sha256:${letter.repeat(64)}`
export const digests: Readonly<Record<string, string>> = {
  'nginx:1.25': fakeDigest('a'),
  'postgres:16': fakeDigest('b'),
  'postgres:17': fakeDigest('c'),
}

export interface Scenario {
  readonly name: string
  readonly resolveImage: ResolveImage
  readonly prune?: boolean
  /** Images that are removed from the registry before the second deploy. */
  readonly gone?: readonly string[]
  /** A service that is restarted manually between the deploys. */
  readonly restarted?: string
}

export const scenarios: readonly Scenario[] = [
  { name: 'looks every image up', resolveImage: 'always' },
  { name: 'looks changed images up', resolveImage: 'changed' },
  { name: 'looks no image up', resolveImage: 'never' },
  { name: 'prunes', resolveImage: 'always', prune: true },
  { name: 'finds an image gone', resolveImage: 'always', gone: ['nginx:1.25'] },
  { name: 'keeps a restart by hand', resolveImage: 'changed', restarted: 's_web' },
]

export interface SecondDeploy {
  readonly live: Readonly<Record<'services' | 'secrets' | 'configs', readonly LiveObject[]>>
  /** Sorted by `sortRequests`. */
  readonly requests: readonly RecordedRequest[]
  /** The request types in the order they were sent, such as `DELETE services`. */
  readonly order: readonly string[]
  readonly lookups: readonly string[]
}
export type SecondDeploys = Readonly<Record<string, SecondDeploy>>

const liveObjects = z.custom<readonly LiveObject[]>()

const goldenPath = corpusPath('goldens', 'updates.json')
export const secondDeploys = (): SecondDeploys =>
  z.custom<SecondDeploys>().parse(JSON.parse(readFileSync(goldenPath, 'utf8')))

/** Deploys first.yml and then second.yml from corpus/updates. */
export async function recordSecondDeploy(
  cliPath: string,
  apiVersion: string,
  scenario: Scenario,
): Promise<SecondDeploy> {
  const registry = { ...digests }
  const engine = await recordingEngine({ apiVersion, digests: registry })
  const deploy = (...args: readonly string[]) =>
    runCli(cliPath, ['-H', engine.host, 'stack', 'deploy', ...args, 's'], corpusPath('updates'))
  try {
    await deploy('-c', 'first.yml')
    for (const image of scenario.gone ?? []) delete registry[image]
    if (scenario.restarted !== undefined) engine.restart(scenario.restarted)
    const live = {
      services: liveObjects.parse(engine.list('services')),
      secrets: liveObjects.parse(engine.list('secrets')),
      configs: liveObjects.parse(engine.list('configs')),
    }
    engine.clearRecording()
    await deploy(
      ...(scenario.prune === true ? ['--prune'] : []),
      '--resolve-image',
      scenario.resolveImage,
      '-c',
      'second.yml',
    )
    return {
      live,
      requests: sortRequests(engine.requests),
      order: engine.requests
        .map(({ method, path }) => `${method} ${path.split('/')[1] ?? ''}`)
        .filter((each, index, all) => each !== all[index - 1]),
      lookups: engine.lookups.toSorted(),
    }
  } finally {
    await engine.close()
  }
}

async function recordAll(): Promise<void> {
  const { path, apiVersion } = releases[2]
  if ((await findCli(path)) === null) throw new Error(`There is no docker CLI at ${path}.`)
  const lines: string[] = []
  for (const scenario of scenarios) {
    const recording = await recordSecondDeploy(path, apiVersion, scenario)
    lines.push(`${JSON.stringify(scenario.name)}:${JSON.stringify(recording)}`)
  }
  writeFileSync(goldenPath, `{${lines.join(',\n')}}\n`)
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await recordAll()
