import { expect, it, onTestFinished } from 'vitest'
import { toolsWith } from '../../../../testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { scratchLabel } from '../../storage/index.ts'
import { newStaging, removeAbandonedStaging, stagingLabel } from './restoreStaging.ts'

it.each([
  [['.swarmdeck-before-1'], 'exited', ['containers', 'volumes']],
  [['.swarmdeck-before-1'], 'running', []],
  [['.swarmdeck-before-2'], 'exited', []],
])(
  'after repairing %j, cleans up another computer’s restore whose container is %s: %j',
  async (repaired, State, expected) => {
    const staging = newStaging({ target: 'data', before: '.swarmdeck-before-1', isShare: true, image: 'web' })
    const Labels = { [scratchLabel]: 'other-computer 1 a', [stagingLabel]: JSON.stringify(staging) }
    const volume = { Name: staging.staging, Driver: 'local', Labels }
    const removed: string[] = []
    const fake = await fakeEngine(({ method, path }) => {
      if (method === 'DELETE') removed.push(path.split('/')[1] ?? '')
      const bodies: Record<string, unknown> = {
        '/volumes': { Volumes: [volume] },
        [`/volumes/${volume.Name}`]: volume,
        '/containers/json': removed.length === 0 ? [{ Id: 'swap', State }] : [],
      }
      return path in bodies ? { body: bodies[path] } : undefined
    })
    onTestFinished(() => fake.close())
    const shell = () => Promise.reject(new Error('no shell'))
    const host = { address: 'root@node1', shell, engine: async () => fake.engine, close: async () => {} }
    await removeAbandonedStaging(host, toolsWith({}).logins, new AbortController().signal, repaired)
    expect(removed).toEqual(expected)
  },
)
