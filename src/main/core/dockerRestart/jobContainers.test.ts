// Stopping Docker also stops standalone containers, so the script that restarts Docker must restart them too.
// @module-tag linux
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import {
  waitForExit,
  createFakeJobNode,
  blockingChange,
  type FakeJobNode,
} from '#testing/cluster/dockerMaintenanceJobFixture.ts'
import { changes } from '../../features/cluster/raftState/stateChangeScripts.ts'

describe('standalone containers', () => {
  let machine: FakeJobNode
  const waitForContainers = (): Promise<number> =>
    eventually(() => expect(machine.containers()).toEqual(['aa11', 'bb22']))
  beforeEach(() => {
    machine = createFakeJobNode()
    for (const name of ['aa11', 'bb22']) machine.contain(name)
    machine.contain('cc33', 'task1')
  })
  afterEach(() => machine.close())

  it('are restarted after the job, while task containers are left to Swarm', async () => {
    await machine.run(changes.copy)
    expect(machine.status().phase).toBe('packed')
    await waitForContainers()
    expect(machine.started()).toEqual(['aa11', 'bb22'])
  })

  it('are restarted if the change fails', async () => {
    await machine.run({ ...changes.copy, change: 'return 7' })
    await waitForContainers()
  })

  it('are restarted if the job is killed', async () => {
    const guard = machine.start({ ...changes.copy, change: blockingChange(':') })
    await machine.reached()
    expect(machine.containers()).toEqual([])
    process.kill(Number(machine.workerId()), 'SIGKILL')
    await waitForExit(guard)
    await waitForContainers()
  })

  it('are restarted after a rollback that stops Docker a second time', async () => {
    mkdirSync(join(machine.dir, 'new', 'swarm'), { recursive: true })
    await machine.run({ ...changes.replace('swarm.before'), trial: 1 })
    expect(machine.calls()).toHaveLength(4)
    await waitForContainers()
  })

  it('are retried in the background, even after the working directory is deleted', async () => {
    writeFileSync(join(machine.fake, 'no-network'), '')
    await machine.run(changes.copy)
    expect(machine.status().phase).toBe('packed')
    await eventually(() => expect(machine.started().length).toBeGreaterThan(2))
    rmSync(machine.dir, { recursive: true })
    rmSync(join(machine.fake, 'no-network'))
    await waitForContainers()
    expect(existsSync(machine.dir)).toBe(false)
  })

  it('are not retried if Docker removed them when they stopped', async () => {
    machine.contain('removed1')
    writeFileSync(join(machine.fake, 'no-network'), '')
    await machine.run(changes.copy)
    await eventually(() => expect(machine.started().length).toBeGreaterThan(4))
    expect(machine.started().filter((name) => name === 'removed1')).toHaveLength(1)
    rmSync(join(machine.fake, 'no-network'))
    await waitForContainers()
  })
})
