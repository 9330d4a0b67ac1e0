import { afterEach, describe, expect, it } from 'vitest'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { keysWith, made, preview, run, texts, updates } from '../../../testing/cluster/swarmActionFixture.ts'
import {
  managerNode,
  nextUnlockKey,
  startingSpec,
  unlockKey,
  workerNode,
} from '../../../testing/engine/swarmObjects.ts'

const kept = new Map<string, string>()
let beside: string[] = []
let persistent = true
afterEach(() => {
  kept.clear()
  beside = []
  persistent = true
})
const tools = {
  unlockKeys: keysWith({
    keep: async (id, key) => {
      const before = kept.get(id)
      if (before !== undefined && before !== key) beside.push(before)
      kept.set(id, key)
      return { persistent }
    },
    kept: (id) => kept.get(id) ?? null,
    all: (id) => [kept.get(id) ?? [], beside].flat(),
    settle: () => {
      beside = []
    },
    retire: async (id) => void kept.delete(id),
  }),
}
const autolocked = () => ({ ...startingSpec(), EncryptionConfig: { AutoLockManagers: true } })

describe('autolock', () => {
  it('turns on and saves the key only on request', async () => {
    const on = await made()
    const accepted = await run(on, { kind: 'swarm.autolock', on: true }, tools)
    expect(on.spec).toEqual(autolocked())
    expect(kept.size).toBe(0)
    expect(accepted).toMatchObject({
      follow: { detail: 'Autolock is on' },
      undo: { kind: 'swarm.autolock', on: false },
    })
    persistent = false
    const again = await run(on, { kind: 'swarm.autolock', on: true, keepKey: true }, tools)
    expect(kept.get('swarm1')).toBe(unlockKey)
    expect(again).toMatchObject({ warnings: ['The unlock key is saved until Swarmdeck closes'], undo: null })
  })

  it('turns on even if the key cannot be saved', async () => {
    const on = await made({
      intercept: ({ path }) =>
        path === '/swarm/unlockkey' ? { status: 500, body: { message: 'no' } } : undefined,
    })
    const accepted = await run(on, { kind: 'swarm.autolock', on: true, keepKey: true }, tools)
    expect(accepted.warnings[0]).toMatch(/^The unlock key could not be saved\./)
  })

  it('turns off and deletes the saved key', async () => {
    const on = await made({ spec: autolocked(), unlockKey })
    kept.set('swarm1', unlockKey)
    expect((await preview(on, { kind: 'swarm.autolock', on: false }, tools)).consequences).toContainEqual({
      tone: 'hold',
      text: 'Swarmdeck deletes the saved unlock key.',
      detail:
        'All managers are reachable, so none still needs it. Backups that require this key keep their copy.',
    })
    const accepted = await run(on, { kind: 'swarm.autolock', on: false }, tools)
    // An undo would turn autolock on with a new key that nobody has seen.
    expect(accepted.undo).toBeNull()
    expect(kept.size).toBe(0)
    expect(texts(await preview(on, { kind: 'swarm.autolock', on: false }, tools))).toEqual([
      'Nothing changes.',
    ])
  })

  it('keeps the key after turning off if an unreachable manager needs it', async () => {
    const on = await made({
      spec: autolocked(),
      unlockKey,
      nodes: [managerNode('node1'), managerNode('node2', false), workerNode('node3')],
    })
    const off: ActionInput = { kind: 'swarm.autolock', on: false }
    const needed = 'node2 is unreachable and still needs the old key.'
    expect((await preview(on, off, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: needed,
      detail: expect.stringContaining('store it somewhere safe first'),
    })
    kept.set('swarm1', unlockKey)
    expect((await preview(on, off, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: needed,
      detail: 'The key remains saved in Swarmdeck.',
    })
    const accepted = await run(on, off, tools)
    expect(kept.get('swarm1')).toBe(unlockKey)
    expect(accepted.warnings).toEqual([
      'The unlock key remains saved: node2 is unreachable and still needs the old key',
    ])
    // Turning autolock back on generates a new key, which must replace the old one.
    expect(texts(await preview(on, { kind: 'swarm.autolock', on: true }, tools))).toContain(
      'The new key replaces the one saved in Swarmdeck.',
    )
    on.unlockKey = nextUnlockKey
    await run(on, { kind: 'swarm.autolock', on: true }, tools)
    expect(kept.get('swarm1')).toBe(nextUnlockKey)
    expect(beside).toEqual([unlockKey])
  })

  it('keeps the key after turning off if the managers cannot be listed', async () => {
    const on = await made({
      spec: autolocked(),
      unlockKey,
      intercept: ({ path }) => (path === '/nodes' ? { status: 500, body: { message: 'no' } } : undefined),
    })
    kept.set('swarm1', unlockKey)
    const accepted = await run(on, { kind: 'swarm.autolock', on: false }, tools)
    expect(accepted.warnings[0]).toMatch(/^The unlock key remains saved/)
    expect(kept.get('swarm1')).toBe(unlockKey)
  })

  it('rotates the key and updates the saved one', async () => {
    const on = await made({ spec: autolocked(), unlockKey })
    await run(on, { kind: 'swarm.rotateUnlockKey' }, tools)
    expect(updates(on)[0]?.query.toString()).toBe('version=10&rotateManagerUnlockKey=true')
    expect(updates(on)[0]?.body).toEqual(autolocked())
    expect(kept.size).toBe(0)
    kept.set('swarm1', unlockKey)
    await run(on, { kind: 'swarm.rotateUnlockKey' }, tools)
    expect(kept.get('swarm1')).toBe(nextUnlockKey)
    expect(beside).toEqual([])
  })

  it('keeps the old key after a rotation until all managers are reachable', async () => {
    const on = await made({
      spec: autolocked(),
      unlockKey,
      nodes: [managerNode('node1'), managerNode('node2', false)],
    })
    kept.set('swarm1', unlockKey)
    const rotation: ActionInput = { kind: 'swarm.rotateUnlockKey' }
    expect((await preview(on, rotation, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: 'node2 is unreachable and still needs the old key.',
      detail: 'Swarmdeck keeps the old key and also tries it when unlocking a manager.',
    })
    expect((await run(on, rotation, tools)).warnings).toEqual([
      'The unlock key is saved, along with the previous one: node2 is unreachable and still needs the old key',
    ])
    expect([kept.get('swarm1'), beside]).toEqual([nextUnlockKey, [unlockKey]])
    on.nodes.set('node2', managerNode('node2'))
    await run(on, rotation, tools)
    expect(beside).toEqual([])
  })

  it('warns that unreachable managers still need the old key', async () => {
    const on = await made({
      spec: autolocked(),
      nodes: [managerNode('node1'), managerNode('node2', false), workerNode('node3')],
    })
    expect(texts(await preview(on, { kind: 'swarm.rotateUnlockKey' }, tools))).toContain(
      'node2 is unreachable and still needs the old key.',
    )
  })

  it('rejects a key rotation if autolock is off', async () => {
    const on = await made()
    const off = { code: 'engine.conflict', message: 'There is no unlock key because autolock is off.' }
    await expect(run(on, { kind: 'swarm.rotateUnlockKey' }, tools)).rejects.toMatchObject(off)
    await expect(preview(on, { kind: 'swarm.rotateUnlockKey' }, tools)).rejects.toMatchObject(off)
    expect(updates(on)).toEqual([])
  })
})
