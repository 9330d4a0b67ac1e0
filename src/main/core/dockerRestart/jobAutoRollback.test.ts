// A node automatically rolls back a change that is not committed in time, in case Swarmdeck has exited.
// @module-tag linux
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import {
  waitForExit,
  createFakeJobNode,
  type FakeJobNode,
} from '#testing/cluster/dockerMaintenanceJobFixture.ts'
import { changes } from '../../features/cluster/raftState/stateChangeScripts.ts'
import { commitScript } from './workDir.ts'

describe('a restored state during its trial period', () => {
  let machine: FakeJobNode
  const replace = changes.replace('swarm.before')
  const wal = (): string => machine.text('swarm', 'raft', 'wal')
  const waitForTrial = (): Promise<number> => eventually(() => expect(machine.status().phase).toBe('trying'))
  const expectRolledBack = (): void => {
    expect(wal()).toBe('present')
    expect(existsSync(machine.at('swarm.before'))).toBe(false)
    expect(existsSync(join(machine.dir, 'tried'))).toBe(false)
    expect(machine.runs()).toBe(true)
  }

  beforeEach(() => {
    machine = createFakeJobNode()
    mkdirSync(join(machine.dir, 'new', 'swarm', 'raft'), { recursive: true })
    writeFileSync(join(machine.dir, 'new', 'swarm', 'raft', 'wal'), 'restored')
  })
  afterEach(() => machine.close())

  it('is kept when committed and can still be rolled back', async () => {
    const guard = machine.start(replace)
    await waitForTrial()
    expect(machine.runs()).toBe(true)
    expect(wal()).toBe('restored')
    machine.shell(commitScript)
    await waitForExit(guard)
    expect(machine.status()).toEqual({ phase: 'started' })
    expect(wal()).toBe('restored')
    expect(machine.text('swarm.before', 'raft', 'wal')).toBe('present')
    expect(readdirSync(machine.root).sort()).toEqual(['swarm', 'swarm.before', 'swarmdeck-abcdef'])
    await machine.run(changes.putBack('swarm.before'))
    expectRolledBack()
  })

  it('is rolled back with Docker stopped if it is not committed in time', async () => {
    await machine.run({ ...replace, trial: 1 })
    expect(machine.status()).toMatchObject({
      phase: 'failed',
      reason: expect.stringContaining('did not confirm'),
    })
    expectRolledBack()
    expect(machine.calls().map((call) => call.split(' ')[0])).toEqual(['stop', 'start', 'stop', 'start'])
    // A late commit has no effect.
    machine.shell(commitScript)
    expect(machine.ask().phase).toBe('failed')
    expectRolledBack()
  })

  it('is kept without a commit if the node has become the leader', async () => {
    writeFileSync(join(machine.fake, 'leads'), '')
    await machine.run({ ...replace, trial: 1 })
    expect(machine.status()).toEqual({ phase: 'started' })
    expect(wal()).toBe('restored')
    expect(machine.calls()).toHaveLength(2)
    expect(existsSync(machine.at('swarmdeck.lock'))).toBe(false)
  })

  it('is rolled back immediately on request, even if the node is the leader', async () => {
    writeFileSync(join(machine.fake, 'leads'), '')
    const guard = machine.start(replace)
    await waitForTrial()
    writeFileSync(join(machine.dir, 'stop'), '')
    await waitForExit(guard)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'stopped' })
    expectRolledBack()
  })

  it('holds the lock, so that no other job can run', async () => {
    machine.start(replace)
    await waitForTrial()
    expect(existsSync(machine.at('swarmdeck.lock', 'who'))).toBe(true)
  })

  it('is rolled back if the job is killed', async () => {
    const guard = machine.start(replace)
    await waitForTrial()
    process.kill(Number(machine.workerId()), 'SIGKILL')
    await waitForExit(guard)
    expect(machine.status().phase).toBe('failed')
    expectRolledBack()
  })

  it('is kept if the node loses power right after the commit', async () => {
    const guard = machine.start(replace)
    await waitForTrial()
    const worker = Number(machine.workerId())
    guard.kill('SIGKILL')
    await waitForExit(guard)
    process.kill(worker, 'SIGSTOP')
    machine.shell(commitScript)
    process.kill(worker, 'SIGKILL')
    await eventually(() => expect(machine.ask()).toEqual({ phase: 'started' }))
    expect(wal()).toBe('restored')
    expect(machine.calls()).toHaveLength(2)
  })
})

describe('a decrypted key during its trial period', () => {
  let machine: FakeJobNode
  const key = (): string => machine.text('swarm', 'certificates', 'swarm-node.key')
  beforeEach(() => {
    machine = createFakeJobNode()
    writeFileSync(join(machine.dir, 'new.key'), 'open')
  })
  afterEach(() => machine.close())

  it('is encrypted again if it is not committed in time', async () => {
    await machine.run({ ...changes.ready({ locked: true, outside: false }), trial: 1 })
    expect(key()).toBe('locked')
    expect(readdirSync(machine.dir).filter((name) => name.includes('key'))).toEqual([])
  })

  it('is not overwritten if Swarm has already encrypted it with newer keys', async () => {
    const newer = 'Proc-Type: 4,ENCRYPTED'
    const file = machine.at('swarm', 'certificates', 'swarm-node.key')
    const guard = machine.start(changes.ready({ locked: true, outside: false }))
    await eventually(() => expect(machine.status().phase).toBe('trying'))
    writeFileSync(file, newer)
    writeFileSync(join(machine.dir, 'stop'), '')
    await waitForExit(guard)
    expect(key()).toBe(newer)
  })
})
