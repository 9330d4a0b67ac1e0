// Containers of no service stop with the engine, and only the job starts them again.
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { eventually } from '../../../../testing/lab/eventually.ts'
import { ended, playedMachine, slow, type PlayedMachine } from '../../../../testing/cluster/jobFixture.ts'
import { changes } from './stateChanges.ts'

describe('plain containers', () => {
  let machine: PlayedMachine
  const areBack = (): Promise<number> =>
    eventually(() => expect(machine.containers()).toEqual(['aa11', 'bb22']))
  beforeEach(() => {
    machine = playedMachine()
    for (const name of ['aa11', 'bb22']) machine.contain(name)
    machine.contain('cc33', 'task1')
  })
  afterEach(() => machine.close())

  it('run again after the job, and those of services are left to the swarm', async () => {
    await machine.run(changes.copy)
    expect(machine.status().phase).toBe('packed')
    await areBack()
    expect(machine.started()).toEqual(['aa11', 'bb22'])
  })

  it('run again where the change fails', async () => {
    await machine.run({ ...changes.copy, change: 'return 7' })
    await areBack()
  })

  it('run again where the job is killed', async () => {
    const guard = machine.start({ ...changes.copy, change: slow(':') })
    await machine.reached()
    expect(machine.containers()).toEqual([])
    process.kill(Number(machine.workerId()), 'SIGKILL')
    await ended(guard)
    writeFileSync(join(machine.fake, 'go'), '')
    await areBack()
  })

  it('run again after a trial that was undone, with the engine stopped twice', async () => {
    mkdirSync(join(machine.dir, 'new', 'swarm'), { recursive: true })
    await machine.run({ ...changes.replace('swarm.before'), trial: 1 })
    expect(machine.calls()).toHaveLength(4)
    await areBack()
  })

  it('that cannot start yet hold nothing up, and do once they can, though the folder is gone', async () => {
    writeFileSync(join(machine.fake, 'no-network'), '')
    await machine.run(changes.copy)
    expect(machine.status().phase).toBe('packed')
    await eventually(() => expect(machine.started().length).toBeGreaterThan(2))
    rmSync(machine.dir, { recursive: true })
    rmSync(join(machine.fake, 'no-network'))
    await areBack()
    expect(existsSync(machine.dir)).toBe(false)
  })

  it('that went with the engine are asked for once', async () => {
    machine.contain('removed1')
    writeFileSync(join(machine.fake, 'no-network'), '')
    await machine.run(changes.copy)
    await eventually(() => expect(machine.started().length).toBeGreaterThan(4))
    expect(machine.started().filter((name) => name === 'removed1')).toHaveLength(1)
    rmSync(join(machine.fake, 'no-network'))
    await areBack()
  })
})
