// Autolock and its key: what is sent, and how long a kept key is kept for managers that are away.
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
/** Those of before, beside the kept one. */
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
  it('is turned on, its key kept only on request', async () => {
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
    expect(again).toMatchObject({ warnings: ['The unlock key is kept until Swarmdeck closes'], undo: null })
  })

  it('is on even where its key cannot be kept', async () => {
    const on = await made({
      intercept: ({ path }) =>
        path === '/swarm/unlockkey' ? { status: 500, body: { message: 'no' } } : undefined,
    })
    const accepted = await run(on, { kind: 'swarm.autolock', on: true, keepKey: true }, tools)
    expect(accepted.warnings[0]).toMatch(/^The unlock key could not be kept\./)
  })

  it('is turned off, and its key forgotten', async () => {
    const on = await made({ spec: autolocked(), unlockKey })
    kept.set('swarm1', unlockKey)
    expect((await preview(on, { kind: 'swarm.autolock', on: false }, tools)).consequences).toContainEqual({
      tone: 'hold',
      text: 'Swarmdeck forgets the unlock key.',
      detail: 'Every manager answers, so none needs it any more. Backups that only it opens keep it.',
    })
    const accepted = await run(on, { kind: 'swarm.autolock', on: false }, tools)
    // Undone, it would be on with a new key that nobody has seen.
    expect(accepted.undo).toBeNull()
    expect(kept.size).toBe(0)
    expect(texts(await preview(on, { kind: 'swarm.autolock', on: false }, tools))).toEqual([
      'Nothing changes.',
    ])
  })

  it('is turned off, and its key kept as long as a manager is away that needs it', async () => {
    const on = await made({
      spec: autolocked(),
      unlockKey,
      nodes: [managerNode('node1'), managerNode('node2', false), workerNode('node3')],
    })
    const off: ActionInput = { kind: 'swarm.autolock', on: false }
    const needed = 'node2 is away and still needs the key so far.'
    expect((await preview(on, off, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: needed,
      detail: expect.stringContaining('put it in a safe place before'),
    })
    kept.set('swarm1', unlockKey)
    expect((await preview(on, off, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: needed,
      detail: 'Swarmdeck goes on keeping it.',
    })
    const accepted = await run(on, off, tools)
    expect(kept.get('swarm1')).toBe(unlockKey)
    expect(accepted.warnings).toEqual([
      'The unlock key is still kept: node2 is away and still needs the key so far',
    ])
    // On again there is a new key: the old one must not pass for it.
    expect(texts(await preview(on, { kind: 'swarm.autolock', on: true }, tools))).toContain(
      'The new key takes the place of the one that Swarmdeck still keeps.',
    )
    on.unlockKey = nextUnlockKey
    await run(on, { kind: 'swarm.autolock', on: true }, tools)
    expect(kept.get('swarm1')).toBe(nextUnlockKey)
    expect(beside).toEqual([unlockKey])
  })

  it('is turned off, and its key kept where the managers cannot be listed', async () => {
    const on = await made({
      spec: autolocked(),
      unlockKey,
      intercept: ({ path }) => (path === '/nodes' ? { status: 500, body: { message: 'no' } } : undefined),
    })
    kept.set('swarm1', unlockKey)
    const accepted = await run(on, { kind: 'swarm.autolock', on: false }, tools)
    expect(accepted.warnings[0]).toMatch(/^The unlock key is still kept/)
    expect(kept.get('swarm1')).toBe(unlockKey)
  })

  it('rotates its key, and a kept one with it', async () => {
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

  it('rotates its key, and keeps the one before until every manager has answered', async () => {
    const on = await made({
      spec: autolocked(),
      unlockKey,
      nodes: [managerNode('node1'), managerNode('node2', false)],
    })
    kept.set('swarm1', unlockKey)
    const rotation: ActionInput = { kind: 'swarm.rotateUnlockKey' }
    expect((await preview(on, rotation, tools)).consequences).toContainEqual({
      tone: 'warn',
      text: 'node2 is away and still needs the key so far.',
      detail: 'Swarmdeck goes on keeping it, and tries it too when it unlocks a manager.',
    })
    expect((await run(on, rotation, tools)).warnings).toEqual([
      'The unlock key is kept, and the one before: node2 is away and still needs the key so far',
    ])
    expect([kept.get('swarm1'), beside]).toEqual([nextUnlockKey, [unlockKey]])
    on.nodes.set('node2', managerNode('node2'))
    await run(on, rotation, tools)
    expect(beside).toEqual([])
  })

  it('warns that managers that are away still need the key before', async () => {
    const on = await made({
      spec: autolocked(),
      nodes: [managerNode('node1'), managerNode('node2', false), workerNode('node3')],
    })
    expect(texts(await preview(on, { kind: 'swarm.rotateUnlockKey' }, tools))).toContain(
      'node2 is away and still needs the key so far.',
    )
  })

  it('has no key to rotate where it is off', async () => {
    const on = await made()
    const off = { code: 'engine.conflict', message: 'Autolock is off: there is no unlock key.' }
    await expect(run(on, { kind: 'swarm.rotateUnlockKey' }, tools)).rejects.toMatchObject(off)
    await expect(preview(on, { kind: 'swarm.rotateUnlockKey' }, tools)).rejects.toMatchObject(off)
    expect(updates(on)).toEqual([])
  })
})
