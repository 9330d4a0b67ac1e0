import { describe, expect, it, onTestFinished } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { FakeNode } from '#testing/backups/fakeNode.ts'
import { fastForward } from '#testing/fastForward.ts'
import {
  createStaging,
  findInterruptedSwaps,
  newStaging,
  releaseStaging,
  removeAbandonedStaging,
  stagingLabel,
} from './restoreStaging.ts'
import { scratchLabel, scratchLabels } from '#core/containers/scratchContainers.ts'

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

describe('the cleanup of staging volumes', { tags: 'linux' }, () => {
  const { signal } = new AbortController()
  const { logins } = toolsWith({})
  const local = { target: 'data', before: 'data-before', isShare: false, image: 'web' }
  const cleanUp = ({ host }: FakeNode) => fastForward(() => removeAbandonedStaging(host, logins, signal))

  it('removes only a volume that its label names, after its restore has ended', async () => {
    const node = new FakeNode()
    const [active, ended] = [newStaging(local), newStaging(local)]
    for (const staging of [active, ended]) await createStaging(node.host, staging, signal)
    onTestFinished(() => releaseStaging(active))
    releaseStaging(ended)
    node.addVolume('restored-copy', node.volumes.get(ended.staging))
    const Mounts = [{ Type: 'volume', Source: 'restored-copy', Target: '/data' }]
    node.addContainer('stopped', { HostConfig: { Mounts } }, 'exited')
    await cleanUp(node)
    expect([...node.volumes.keys()]).toEqual([active.staging, 'restored-copy'])
    expect(node.containers.has('stopped')).toBe(true)
  })

  /** Creates the staging volume of a restore that has ended. */
  function addStaging(node: FakeNode, changes = {}, files = {}): string {
    const staging = newStaging({ ...local, ...changes })
    const Labels = { ...scratchLabels(), [stagingLabel]: JSON.stringify(staging) }
    node.addVolume(staging.staging, { Labels }, files)
    return staging.staging
  }

  it('first completes an interrupted swap', async () => {
    const node = new FakeNode()
    addStaging(node, {}, { file: 'restored' })
    node.addVolume('data')
    node.addVolume('data-before', {}, { file: 'old' })
    node.onScript = (script) => `rmdir "$1/data/_data"\n${script}`
    await cleanUp(node)
    expect([...node.volumes.keys()].map((name) => node.read(name)['file'])).toEqual(['restored', 'old'])
  })

  it('keeps the record of a share that has a mix of old and restored files', async () => {
    const node = new FakeNode()
    const name = addStaging(node, { isShare: true })
    node.addVolume('data', {}, { [`.swarmdeck-restoring-${name.slice(-8)}/swapping`]: '' })
    await expect(cleanUp(node)).rejects.toThrow('was interrupted')
    expect(node.volumes.has(name)).toBe(true)
  })

  it('does not create a local volume in place of a share that was removed', async () => {
    const node = new FakeNode()
    addStaging(node, { isShare: true })
    await cleanUp(node)
    expect(node.volumes.size).toBe(0)
  })

  it('does not take a failed search for proof that no swap was interrupted', async () => {
    const node = new FakeNode()
    node.onScript = () => 'echo cannot/read/; exit 1'
    const job = { host: node.host, image: 'web', logins, volume: 'data' }
    await expect(fastForward(() => findInterruptedSwaps(job, newStaging(local), signal))).rejects.toThrow(
      'cannot be read',
    )
  })
})
