import { beforeAll, describe, expect, it, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { follow, createTestSwarm, preview, run } from '#testing/cluster/swarmActionFixture.ts'
import { tokens } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const join: ActionInput = {
  kind: 'swarm.join',
  remoteAddrs: ['10.0.0.1:2377'],
  joinToken: tokens.Worker,
}

describe('joining a swarm', () => {
  it('joins in the role that the token grants', async () => {
    const swarm = await createTestSwarm({ state: 'inactive' })
    const accepted = await run(swarm, join)
    expect(swarm.postsTo('/swarm/join')[0]?.body).toMatchObject({
      RemoteAddrs: ['10.0.0.1:2377'],
      JoinToken: tokens.Worker,
    })
    expect(accepted.follow).toEqual({ kind: 'nothing', detail: 'node1 is a worker of the swarm' })
    expect(accepted.target).toEqual({ kind: 'cluster', id: null, name: 'prod' })
  })

  it.each([
    [
      400,
      'rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster',
      'swarm.tokenRefused',
    ],
    [500, 'remote CA does not match fingerprint. Expected: 35c6947827ca', 'swarm.tokenRefused'],
    [
      503,
      'rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing dial tcp 10.0.0.1:2377: connect: connection refused"',
      'docker.unreachable',
    ],
  ])('maps %i %s to %s', async (status, message, code) => {
    const swarm = await createTestSwarm({
      state: 'inactive',
      intercept: ({ path }) => (path === '/swarm/join' ? { status, body: { message } } : undefined),
    })
    await expect(run(swarm, join)).rejects.toMatchObject({ code })
    expect(swarm.state).toBe('inactive')
  })

  it('rolls back after a failed join', async () => {
    const swarm = await createTestSwarm({ state: 'inactive' })
    swarm.intercept = ({ path }) => {
      if (path !== '/swarm/join') return undefined
      swarm.state = 'error'
      return { status: 500, body: { message: 'manager stopped: something' } }
    }
    await expect(run(swarm, join)).rejects.toMatchObject({ code: 'engine.failed' })
    expect(swarm.postsTo('/swarm/leave')[0]?.query.get('force')).toBe('1')
    expect(swarm.state).toBe('inactive')
  })

  it.each(['active', 'locked', 'error'] as const)('is rejected on a node that is %s', async (state) => {
    const swarm = await createTestSwarm({ state })
    await expect(run(swarm, join)).rejects.toMatchObject({ code: 'swarm.already' })
    await expect(preview(swarm, join)).rejects.toMatchObject({ code: 'swarm.already' })
  })

  it('rejects a masked token before sending anything', async () => {
    const swarm = await createTestSwarm({ state: 'inactive' })
    const shortened: ActionInput = { ...join, joinToken: 'SWMTKN-1-…' }
    await expect(run(swarm, shortened)).rejects.toMatchObject({ code: 'input.invalid', field: 'joinToken' })
    await expect(preview(swarm, shortened)).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'joinToken',
    })
    expect(swarm.postsTo('/swarm/join')).toEqual([])
  })

  describe('when Docker continues in the background', () => {
    const backgroundJoinResponse = {
      status: 503,
      body: {
        message:
          'Timeout was reached before node joined. The attempt to join the swarm will continue in the background. Use the "docker info" command to see the current swarm status of your node.',
      },
    }
    const slow = async () => {
      const swarm = await createTestSwarm({ state: 'inactive' })
      swarm.intercept = ({ path }) => {
        if (path !== '/swarm/join') return undefined
        swarm.state = 'pending'
        return backgroundJoinResponse
      }
      return { on: swarm, accepted: await run(swarm, join) }
    }

    it('waits until the node has joined', async () => {
      const { on: swarm, accepted } = await slow()
      setTimeout(() => Object.assign(swarm, { state: 'active', manager: true }), 100)
      const seen = await follow(swarm, accepted)
      expect(seen[0]).toMatchObject({ state: 'running', steps: [{ state: 'running' }] })
      expect(seen.at(-1)).toMatchObject({
        state: 'converged',
        detail: 'node1 is a manager of the swarm',
        steps: [{ title: 'Join the swarm at 10.0.0.1:2377', state: 'done' }],
      })
    })

    it('times out and rolls back if no manager responds', async () => {
      const { on: swarm, accepted } = await slow()
      const startedAt = Date.now()
      // Only the clock is faked. The requests are real.
      setTimeout(() => vi.setSystemTime(startedAt + 61_000), 50)
      await expect(follow(swarm, accepted)).rejects.toMatchObject({
        code: 'docker.unreachable',
        message:
          'node1 got no response from 10.0.0.1:2377. The attempt was rolled back, and the node is not in a swarm.',
      })
      expect(swarm.state).toBe('inactive')
    })

    it('fails with the error that Docker reports', async () => {
      const { on: swarm, accepted } = await slow()
      Object.assign(swarm, { state: 'error', error: 'remote CA does not match fingerprint' })
      await expect(follow(swarm, accepted)).rejects.toMatchObject({ code: 'swarm.tokenRefused' })
      expect(swarm.state).toBe('inactive')
    })

    it('rolls back when stopped', async () => {
      const { on: swarm, accepted } = await slow()
      const controller = new AbortController()
      setTimeout(() => controller.abort(), 100)
      expect((await follow(swarm, accepted, controller.signal)).at(-1)).toMatchObject({
        state: 'stopped',
        detail: 'Stopped; the node did not join the swarm',
      })
      expect(swarm.state).toBe('inactive')
    })
  })
})
