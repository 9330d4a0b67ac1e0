import { afterEach, describe, expect, it } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import {
  keysWith,
  createTestSwarm,
  preview,
  run,
  texts,
  updates,
} from '#testing/cluster/swarmActionFixture.ts'
import {
  managerNode,
  nextUnlockKey,
  startingSpec,
  unlockKey,
  workerNode,
} from '#testing/engine/swarmObjects.ts'

const saved = new Map<string, string>()
let previousKeys: string[] = []
let persistent = true
afterEach(() => {
  saved.clear()
  previousKeys = []
  persistent = true
})
const tools = {
  unlockKeys: keysWith({
    save: async (id, key) => {
      const before = saved.get(id)
      if (before !== undefined && before !== key) previousKeys.push(before)
      saved.set(id, key)
      return { persistent }
    },
    current: (id) => saved.get(id) ?? null,
    all: (id) => [saved.get(id) ?? [], previousKeys].flat(),
    clearFallbacks: () => {
      previousKeys = []
    },
    retire: async (id) => void saved.delete(id),
  }),
}
const autolocked = () => ({ ...startingSpec(), EncryptionConfig: { AutoLockManagers: true } })

describe('autolock', () => {
  it('turns on and saves the key only on request', async () => {
    const swarm = await createTestSwarm()
    const accepted = await run(swarm, { kind: 'swarm.autolock', on: true }, tools)
    expect(swarm.spec).toEqual(autolocked())
    expect(saved.size).toBe(0)
    expect(accepted).toMatchObject({
      follow: { detail: 'Autolock is on' },
      undo: { kind: 'swarm.autolock', on: false },
    })
    persistent = false
    const again = await run(swarm, { kind: 'swarm.autolock', on: true, keepKey: true }, tools)
    expect(saved.get('swarm1')).toBe(unlockKey)
    expect(again).toMatchObject({
      warnings: ['The unlock key is saved only until Swarmdeck closes'],
      undo: null,
    })
  })

  it('turns on even if the key cannot be saved', async () => {
    const swarm = await createTestSwarm({
      intercept: ({ path }) =>
        path === '/swarm/unlockkey' ? { status: 500, body: { message: 'no' } } : undefined,
    })
    const accepted = await run(swarm, { kind: 'swarm.autolock', on: true, keepKey: true }, tools)
    expect(accepted.warnings[0]).toMatch(/^The unlock key could not be saved\./)
  })

  it('turns off and deletes the saved key', async () => {
    const swarm = await createTestSwarm({ spec: autolocked(), unlockKey })
    saved.set('swarm1', unlockKey)
    expect((await preview(swarm, { kind: 'swarm.autolock', on: false }, tools)).consequences).toContainEqual({
      tone: 'hold',
      text: 'Swarmdeck will delete the saved unlock key.',
      detail:
        'All managers are reachable, so they no longer need the unlock key. If a backup needs the key, Swarmdeck will keep a copy.',
    })
    const accepted = await run(swarm, { kind: 'swarm.autolock', on: false }, tools)
    // No undo is offered, because it would turn autolock on with a new key that nobody has seen.
    expect(accepted.undo).toBeNull()
    expect(saved.size).toBe(0)
    expect(texts(await preview(swarm, { kind: 'swarm.autolock', on: false }, tools))).toEqual([
      'Nothing will change.',
    ])
  })

  it('keeps the key after turning off if an unreachable manager needs it', async () => {
    const swarm = await createTestSwarm({
      spec: autolocked(),
      unlockKey,
      nodes: [managerNode('node1'), managerNode('node2', false), workerNode('node3')],
    })
    const off: ActionInput = { kind: 'swarm.autolock', on: false }
    const needed = 'node2 is unreachable and still needs the old key.'
    expect((await preview(swarm, off, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: needed,
      detail: expect.stringContaining('store it somewhere safe first'),
    })
    saved.set('swarm1', unlockKey)
    expect((await preview(swarm, off, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: needed,
      detail: 'The unlock key will remain saved in Swarmdeck.',
    })
    const accepted = await run(swarm, off, tools)
    expect(saved.get('swarm1')).toBe(unlockKey)
    expect(accepted.warnings).toEqual([
      'The unlock key remains saved because node2 is unreachable and still needs the old key',
    ])
    // Turning autolock back on generates a new key, which must replace the old one.
    expect(texts(await preview(swarm, { kind: 'swarm.autolock', on: true }, tools))).toContain(
      'The new key will replace the key saved in Swarmdeck.',
    )
    swarm.unlockKey = nextUnlockKey
    await run(swarm, { kind: 'swarm.autolock', on: true }, tools)
    expect(saved.get('swarm1')).toBe(nextUnlockKey)
    expect(previousKeys).toEqual([unlockKey])
  })

  it('keeps the key after turning off if the managers cannot be listed', async () => {
    const swarm = await createTestSwarm({
      spec: autolocked(),
      unlockKey,
      intercept: ({ path }) => (path === '/nodes' ? { status: 500, body: { message: 'no' } } : undefined),
    })
    saved.set('swarm1', unlockKey)
    const accepted = await run(swarm, { kind: 'swarm.autolock', on: false }, tools)
    expect(accepted.warnings[0]).toMatch(/^The unlock key remains saved/)
    expect(saved.get('swarm1')).toBe(unlockKey)
  })

  it('rotates the key and updates the saved one', async () => {
    const swarm = await createTestSwarm({ spec: autolocked(), unlockKey })
    await run(swarm, { kind: 'swarm.rotateUnlockKey' }, tools)
    expect(updates(swarm)[0]?.query.toString()).toBe('version=10&rotateManagerUnlockKey=true')
    expect(updates(swarm)[0]?.body).toEqual(autolocked())
    expect(saved.size).toBe(0)
    saved.set('swarm1', unlockKey)
    await run(swarm, { kind: 'swarm.rotateUnlockKey' }, tools)
    expect(saved.get('swarm1')).toBe(nextUnlockKey)
    expect(previousKeys).toEqual([])
  })

  it('keeps the old key after a rotation until all managers are reachable', async () => {
    const swarm = await createTestSwarm({
      spec: autolocked(),
      unlockKey,
      nodes: [managerNode('node1'), managerNode('node2', false)],
    })
    saved.set('swarm1', unlockKey)
    const rotation: ActionInput = { kind: 'swarm.rotateUnlockKey' }
    expect((await preview(swarm, rotation, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: 'node2 is unreachable and still needs the old key.',
      detail: 'Swarmdeck will keep the old key and try both keys when unlocking a manager.',
    })
    expect((await run(swarm, rotation, tools)).warnings).toEqual([
      'The unlock key is saved. The previous key is also kept because node2 is unreachable and still needs the old key',
    ])
    expect([saved.get('swarm1'), previousKeys]).toEqual([nextUnlockKey, [unlockKey]])
    swarm.nodes.set('node2', managerNode('node2'))
    await run(swarm, rotation, tools)
    expect(previousKeys).toEqual([])
  })

  it('warns that unreachable managers still need the old key', async () => {
    const swarm = await createTestSwarm({
      spec: autolocked(),
      nodes: [managerNode('node1'), managerNode('node2', false), workerNode('node3')],
    })
    expect(texts(await preview(swarm, { kind: 'swarm.rotateUnlockKey' }, tools))).toContain(
      'node2 is unreachable and still needs the old key.',
    )
  })

  it('rejects a key rotation if autolock is off', async () => {
    const swarm = await createTestSwarm()
    const off = { code: 'engine.conflict', message: 'There is no unlock key because autolock is off.' }
    await expect(run(swarm, { kind: 'swarm.rotateUnlockKey' }, tools)).rejects.toMatchObject(off)
    await expect(preview(swarm, { kind: 'swarm.rotateUnlockKey' }, tools)).rejects.toMatchObject(off)
    expect(updates(swarm)).toEqual([])
  })
})
