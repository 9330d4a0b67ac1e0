import { describe, expect, it } from 'vitest'
import type { ServiceHealth } from '#shared/model/swarm/service.ts'
import { nodeStatus, serviceStatus, taskStatus } from './status.ts'

describe('serviceStatus', () => {
  it('is Down if replicas are desired but none is running', () => {
    const of = (health: ServiceHealth, running: number) =>
      serviceStatus({ health, running, overdue: 2 - running, mode: { kind: 'replicated', replicas: 2 } })
    expect(of('degraded', 0)).toEqual({ status: 'bad', word: 'Down' })
    expect(of('updating', 0).word).toBe('Down')
    expect(of('degraded', 1).word).toBe('Degraded')
  })
})

describe('nodeStatus', () => {
  const ready = { state: 'ready', availability: 'active', manager: null } as const
  it('prioritizes reachability over availability', () => {
    expect(nodeStatus({ ...ready, state: 'down', availability: 'drain' }).word).toBe('Down')
    expect(
      nodeStatus({ ...ready, manager: { leader: false, reachability: 'unreachable', address: '' } }).word,
    ).toBe('Unreachable')
  })
  it('distinguishes draining from drained by the running tasks', () => {
    expect(nodeStatus({ ...ready, availability: 'drain' }, 3).word).toBe('Draining')
    expect(nodeStatus({ ...ready, availability: 'drain' }, 0).word).toBe('Drained')
  })
  it('is ready otherwise', () => expect(nodeStatus(ready).status).toBe('ok'))
})

describe('taskStatus', () => {
  it('distinguishes rejected from failed tasks', () => {
    expect(taskStatus({ state: 'rejected', desiredState: 'shutdown', phase: 'failed' }).word).toBe('Rejected')
    expect(taskStatus({ state: 'failed', desiredState: 'shutdown', phase: 'failed' }).word).toBe('Failed')
  })
  it('shows the startup step that Docker reports', () => {
    expect(taskStatus({ state: 'preparing', desiredState: 'running', phase: 'starting' }).word).toBe(
      'Preparing',
    )
  })
})
