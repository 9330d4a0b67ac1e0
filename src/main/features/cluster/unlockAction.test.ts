import { beforeAll, describe, expect, it, vi } from 'vitest'
import { follow, keysWith, made, preview, run } from '../../../testing/cluster/swarmActionFixture.ts'
import { nextUnlockKey, unlockKey } from '../../../testing/engine/swarmObjects.ts'
import { startFastClock } from '../../../testing/fastClock.ts'

beforeAll(startFastClock)

const unlocking = { kind: 'swarm.unlock', key: unlockKey } as const
const locked = () => made({ state: 'locked', unlockKey })
/** @param keys the saved keys of swarm1, newest first */
const keeping = (...keys: readonly string[]) => ({
  unlockKeys: keysWith({
    kept: (id) => (id === 'swarm1' ? (keys[0] ?? null) : null),
    all: (id) => (id === 'swarm1' ? keys : []),
  }),
})

describe('unlocking', () => {
  it('uses the given key', async () => {
    const on = await locked()
    expect((await preview(on, unlocking)).confirm).toBe('Unlock swarm')
    const accepted = await run(on, unlocking)
    expect(accepted.target).toMatchObject({ id: 'swarm1' })
    expect((await follow(on, accepted)).at(-1)).toMatchObject({
      state: 'converged',
      detail: 'Unlocked; the swarm has a leader',
    })
  })

  it('warns if overlay networking is broken afterward', async () => {
    const on = await made({ state: 'locked', unlockKey, overlays: false })
    const last = (await follow(on, await run(on, unlocking))).at(-1)
    expect(last?.state).toBe('converged')
    expect(last?.detail).toMatch(
      /has a leader, but this node cannot create overlay networks\. .*Restart Docker/,
    )
  })

  it('uses the saved key if none is given', async () => {
    const on = await locked()
    await run(on, { kind: 'swarm.unlock' }, keeping(unlockKey))
    expect(on.postsTo('/swarm/unlock')[0]?.body).toEqual({ UnlockKey: unlockKey })
  })

  it('tries each saved key in order, in case the node missed a rotation', async () => {
    const on = await locked()
    await run(on, { kind: 'swarm.unlock' }, keeping(nextUnlockKey, unlockKey))
    expect(on.postsTo('/swarm/unlock').map(({ body }) => body)).toEqual([
      { UnlockKey: nextUnlockKey },
      { UnlockKey: unlockKey },
    ])
    expect(on.state).toBe('active')
  })

  it('reports an incorrect key, whether entered or saved', async () => {
    const on = await locked()
    await expect(run(on, { kind: 'swarm.unlock', key: 'SWMKEY-1-wrong' })).rejects.toMatchObject({
      code: 'swarm.unlockKeyWrong',
      field: 'key',
      message: 'The unlock key is incorrect.',
    })
    await expect(run(on, { kind: 'swarm.unlock' }, keeping('SWMKEY-1-old'))).rejects.toMatchObject({
      code: 'swarm.unlockKeyWrong',
      message: 'The saved unlock key is incorrect or out of date.',
    })
    expect(on.state).toBe('locked')
  })

  it('needs a key', async () => {
    const on = await made({ state: 'locked' })
    await expect(run(on, { kind: 'swarm.unlock' })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'key',
    })
    await expect(preview(on, { kind: 'swarm.unlock' })).rejects.toMatchObject({ code: 'input.invalid' })
    await expect(run(on, { kind: 'swarm.unlock', key: 'SWMKEY-1-…' })).rejects.toMatchObject({ field: 'key' })
    expect(on.postsTo('/swarm/unlock')).toEqual([])
  })

  it.each([
    ['active', 'engine.conflict'],
    ['inactive', 'swarm.none'],
  ] as const)('is rejected on a node that is %s with %s', async (state, code) => {
    const on = await made({ state })
    await expect(run(on, unlocking)).rejects.toMatchObject({ code })
  })

  it('retries if Docker is still busy with the previous key', async () => {
    const on = await locked()
    let stumbles = 1
    on.intercept = ({ path }) => {
      if (path !== '/swarm/unlock' || stumbles === 0) return undefined
      stumbles -= 1
      return { status: 500, body: { message: 'swarm component could not be started: context canceled' } }
    }
    const accepted = await run(on, unlocking)
    expect(on.postsTo('/swarm/unlock')).toHaveLength(2)
    expect((await follow(on, accepted)).at(-1)?.state).toBe('converged')
  })

  it('fails immediately on any other Docker error', async () => {
    const on = await locked()
    on.intercept = ({ path }) =>
      path === '/swarm/unlock' ? { status: 500, body: { message: 'no space left on device' } } : undefined
    await expect(run(on, unlocking)).rejects.toMatchObject({
      message: expect.stringContaining('no space left on device'),
    })
    expect(on.postsTo('/swarm/unlock')).toHaveLength(1)
  })

  it('succeeds even though Docker does not respond until there is a leader', async () => {
    const on = await locked()
    let answer: () => void = () => {}
    on.intercept = ({ path }) => {
      if (path !== '/swarm/unlock') return undefined
      on.state = 'pending'
      return new Promise((resolve) => {
        answer = () => resolve({ body: '' })
      })
    }
    const accepted = await run(on, unlocking)
    expect(accepted.follow.kind).toBe('steps')
    setTimeout(() => Object.assign(on, { state: 'active', manager: true }), 500)
    const seen = await follow(on, accepted)
    expect(seen[0]?.detail).toBe('Unlocked; waiting for the swarm to have a leader')
    expect(seen.at(-1)?.state).toBe('converged')
    answer()
  })

  it('waits for a busy daemon that appeared unlocked before it checked the key', async () => {
    const on = await locked()
    let look: () => void = () => {}
    on.intercept = ({ path }) => {
      if (path !== '/swarm/unlock') return undefined
      on.state = 'pending'
      return new Promise((resolve) => {
        look = () => resolve(undefined)
      })
    }
    const accepted = await run(on, unlocking)
    on.state = 'locked'
    setTimeout(() => look(), 500)
    expect((await follow(on, accepted)).at(-1)).toMatchObject({
      state: 'converged',
      detail: 'Unlocked; the swarm has a leader',
    })
  })

  it('succeeds with advice if no leader appears in time', async () => {
    const on = await locked()
    const accepted = await run(on, unlocking)
    on.state = 'pending'
    const began = Date.now()
    setTimeout(() => vi.setSystemTime(began + 31_000), 50)
    expect((await follow(on, accepted)).at(-1)).toMatchObject({
      state: 'converged',
      detail: expect.stringContaining('unlock or start its other managers'),
    })
  })

  it('fails if the node becomes locked again', async () => {
    const on = await locked()
    const accepted = await run(on, unlocking)
    on.state = 'locked'
    await expect(follow(on, accepted)).rejects.toMatchObject({ code: 'swarm.unlockKeyWrong' })
  })
})
