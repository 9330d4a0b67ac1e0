import { beforeAll, describe, expect, it, vi } from 'vitest'
import { follow, keysWith, createTestSwarm, preview, run } from '#testing/cluster/swarmActionFixture.ts'
import { nextUnlockKey, unlockKey } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const unlocking = { kind: 'swarm.unlock', key: unlockKey } as const
const locked = () => createTestSwarm({ state: 'locked', unlockKey })
/** @param keys the saved keys of swarm1, newest first */
const withSavedKeys = (...keys: readonly string[]) => ({
  unlockKeys: keysWith({
    current: (id) => (id === 'swarm1' ? (keys[0] ?? null) : null),
    all: (id) => (id === 'swarm1' ? keys : []),
  }),
})

describe('unlocking', () => {
  it('uses the given key', async () => {
    const swarm = await locked()
    expect((await preview(swarm, unlocking)).confirm).toBe('Unlock swarm')
    const accepted = await run(swarm, unlocking)
    expect(accepted.target).toMatchObject({ id: 'swarm1' })
    expect((await follow(swarm, accepted)).at(-1)).toMatchObject({
      state: 'converged',
      detail: 'Unlocked; the swarm has a leader',
    })
  })

  it('warns if overlay networking is broken afterward', async () => {
    const swarm = await createTestSwarm({ state: 'locked', unlockKey, overlays: false })
    const last = (await follow(swarm, await run(swarm, unlocking))).at(-1)
    expect(last?.state).toBe('converged')
    expect(last?.detail).toMatch(
      /has a leader, but this node cannot create overlay networks\. .*Restart Docker/,
    )
  })

  it('says so if the node cannot be checked afterward', async () => {
    const swarm = await locked()
    const accepted = await run(swarm, unlocking)
    swarm.intercept = ({ path }) =>
      path.startsWith('/nodes/') ? { status: 500, body: { message: 'failed' } } : undefined
    expect((await follow(swarm, accepted)).at(-1)?.detail).toMatch(/could not be checked.*docker node ls/)
  })

  it('uses the saved key if none is given', async () => {
    const swarm = await locked()
    await run(swarm, { kind: 'swarm.unlock' }, withSavedKeys(unlockKey))
    expect(swarm.postsTo('/swarm/unlock')[0]?.body).toEqual({ UnlockKey: unlockKey })
  })

  it('tries each saved key in order, in case the node missed a rotation', async () => {
    const swarm = await locked()
    await run(swarm, { kind: 'swarm.unlock' }, withSavedKeys(nextUnlockKey, unlockKey))
    expect(swarm.postsTo('/swarm/unlock').map(({ body }) => body)).toEqual([
      { UnlockKey: nextUnlockKey },
      { UnlockKey: unlockKey },
    ])
    expect(swarm.state).toBe('active')
  })

  it('reports an incorrect key, whether entered or saved', async () => {
    const swarm = await locked()
    await expect(run(swarm, { kind: 'swarm.unlock', key: 'SWMKEY-1-wrong' })).rejects.toMatchObject({
      code: 'swarm.unlockKeyWrong',
      field: 'key',
      message: 'The unlock key is incorrect.',
    })
    await expect(run(swarm, { kind: 'swarm.unlock' }, withSavedKeys('SWMKEY-1-old'))).rejects.toMatchObject({
      code: 'swarm.unlockKeyWrong',
      message: 'The saved unlock key is incorrect or out of date.',
    })
    expect(swarm.state).toBe('locked')
  })

  it('needs a key', async () => {
    const swarm = await createTestSwarm({ state: 'locked' })
    await expect(run(swarm, { kind: 'swarm.unlock' })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'key',
    })
    await expect(preview(swarm, { kind: 'swarm.unlock' })).rejects.toMatchObject({ code: 'input.invalid' })
    await expect(run(swarm, { kind: 'swarm.unlock', key: 'SWMKEY-1-…' })).rejects.toMatchObject({
      field: 'key',
    })
    expect(swarm.postsTo('/swarm/unlock')).toEqual([])
  })

  it.each([
    ['active', 'engine.conflict'],
    ['inactive', 'swarm.none'],
  ] as const)('is rejected on a node that is %s with %s', async (state, code) => {
    const swarm = await createTestSwarm({ state })
    await expect(run(swarm, unlocking)).rejects.toMatchObject({ code })
  })

  it('retries if Docker is still busy with the previous key', async () => {
    const swarm = await locked()
    let failuresLeft = 1
    swarm.intercept = ({ path }) => {
      if (path !== '/swarm/unlock' || failuresLeft === 0) return undefined
      failuresLeft -= 1
      return { status: 500, body: { message: 'swarm component could not be started: context canceled' } }
    }
    const accepted = await run(swarm, unlocking)
    expect(swarm.postsTo('/swarm/unlock')).toHaveLength(2)
    expect((await follow(swarm, accepted)).at(-1)?.state).toBe('converged')
  })

  it('fails immediately on any other Docker error', async () => {
    const swarm = await locked()
    swarm.intercept = ({ path }) =>
      path === '/swarm/unlock' ? { status: 500, body: { message: 'no space left on device' } } : undefined
    await expect(run(swarm, unlocking)).rejects.toMatchObject({
      message: expect.stringContaining('no space left on device'),
    })
    expect(swarm.postsTo('/swarm/unlock')).toHaveLength(1)
  })

  it('succeeds even though Docker does not respond until there is a leader', async () => {
    const swarm = await locked()
    let respond: () => void = () => {}
    swarm.intercept = ({ path }) => {
      if (path !== '/swarm/unlock') return undefined
      swarm.state = 'pending'
      return new Promise((resolve) => {
        respond = () => resolve({ body: '' })
      })
    }
    const accepted = await run(swarm, unlocking)
    expect(accepted.follow.kind).toBe('steps')
    setTimeout(() => Object.assign(swarm, { state: 'active', manager: true }), 500)
    const seen = await follow(swarm, accepted)
    expect(seen.map(({ detail }) => detail)).toContain('Unlocked; waiting for the swarm to elect a leader')
    expect(seen.at(-1)?.state).toBe('converged')
    respond()
  })

  it('keeps waiting if a busy daemon appears unlocked but has not checked the key yet', async () => {
    const swarm = await locked()
    let checkKey: () => void = () => {}
    swarm.intercept = ({ path }) => {
      if (path !== '/swarm/unlock') return undefined
      swarm.state = 'pending'
      return new Promise((resolve) => {
        checkKey = () => resolve(undefined)
      })
    }
    const accepted = await run(swarm, unlocking)
    swarm.state = 'locked'
    setTimeout(() => checkKey(), 500)
    expect((await follow(swarm, accepted)).at(-1)).toMatchObject({
      state: 'converged',
      detail: 'Unlocked; the swarm has a leader',
    })
  })

  it('succeeds with advice if no leader appears in time', async () => {
    const swarm = await locked()
    const accepted = await run(swarm, unlocking)
    swarm.state = 'pending'
    const startedAt = Date.now()
    setTimeout(() => vi.setSystemTime(startedAt + 31_000), 50)
    expect((await follow(swarm, accepted)).at(-1)).toMatchObject({
      state: 'converged',
      detail: expect.stringContaining('unlock or start the other managers'),
    })
  })

  it('fails if the node becomes locked again', async () => {
    const swarm = await locked()
    const accepted = await run(swarm, unlocking)
    swarm.state = 'locked'
    await expect(follow(swarm, accepted)).rejects.toMatchObject({ code: 'swarm.unlockKeyWrong' })
  })
})
