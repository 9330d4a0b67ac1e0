// @module-tag linux
import { execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import {
  waitForExit,
  createFakeJobNode,
  shells,
  blockingChange,
  type FakeJobNode,
} from '#testing/cluster/dockerMaintenanceJobFixture.ts'
import { cleanupScript } from './dockerRestartScript.ts'
import { changes } from '../../features/cluster/raftState/stateChangeScripts.ts'
import { processFunctions } from './inspectScript.ts'

/** The PID and start time of this process, as the job scripts record them. */
const readOwnIdentity = (): string =>
  execFileSync('sh', ['-c', `${processFunctions}\nprocess_identity ${process.pid}`], {
    encoding: 'utf8',
  })

let machine: FakeJobNode
afterEach(() => machine.close())

describe.each(shells)('a job run by $shell', ({ words }) => {
  beforeEach(() => {
    machine = createFakeJobNode(words)
  })

  it('copies the state while Docker is stopped and archives it after the restart', async () => {
    await machine.run({
      ...changes.copy,
      after: `cp "$FAKE/calls" "$FAKE/calls-before-packing"\n${changes.copy.after}`,
    })
    const status = machine.status()
    expect(status).toMatchObject({ phase: 'packed', bytes: statSync(join(machine.dir, 'archive')).size })
    const sum = execFileSync('sha256sum', [join(machine.dir, 'archive')], { encoding: 'utf8' }).slice(0, 64)
    expect(status).toMatchObject({ sha256: sum })
    const names = execFileSync('tar', ['-tzf', join(machine.dir, 'archive')], { encoding: 'utf8' })
    expect(names).toContain('swarm/raft/wal')
    expect(readFileSync(join(machine.fake, 'calls-before-packing'), 'utf8').trim().split('\n')).toEqual([
      'stop docker.socket docker.service',
      'start docker.socket docker.service',
    ])
    expect(machine.runs()).toBe(true)
    expect(readdirSync(machine.root).sort()).toEqual(['swarm', 'swarmdeck-abcdef'])
    expect(statSync(join(machine.dir, 'archive')).mode & 0o077).toBe(0)
  })

  it.each(['SIGTERM', 'SIGHUP', 'SIGKILL'] as const)(
    'leaves Docker running and the state consistent after %s',
    async (signal) => {
      const guard = machine.start({
        change: blockingChange('echo changed >"$root/swarm/raft/wal"'),
        undo: ': >"$FAKE/undone"',
        after: ':',
      })
      await machine.reached()
      process.kill(Number(machine.workerId()), signal)
      if (signal === 'SIGHUP') writeFileSync(join(machine.fake, 'go'), '')
      await waitForExit(guard)
      // The change script must have exited, or it could overwrite the state after the rollback.
      expect(machine.isChangeRunning()).toBe(false)
      expect(machine.runs()).toBe(true)
      // SIGHUP only means that the SSH session ended, so the job continues.
      expect(existsSync(join(machine.fake, 'undone'))).toBe(signal !== 'SIGHUP')
      expect(machine.status().phase).toBe(signal === 'SIGHUP' ? 'started' : 'failed')
    },
  )

  it.each([
    ['is still down', false],
    ['started at boot', true],
  ])('is cleaned up after a power loss if Docker %s', async (_, isUp) => {
    const guard = machine.start({
      change: blockingChange('return 0'),
      undo: 'echo "$(wc -l <"$FAKE/calls")" >"$FAKE/undone"',
      after: ':',
    })
    await machine.reached()
    guard.kill('SIGKILL')
    process.kill(Number(machine.workerId()), 'SIGKILL')
    await waitForExit(guard)
    if (isUp) writeFileSync(join(machine.fake, 'engine'), '')
    // A killed process may take a moment to disappear.
    const end = { phase: 'failed', reason: 'the job was killed' }
    await eventually(() => expect(machine.ask()).toEqual(end))
    expect(machine.runs()).toBe(true)
    // If Docker was running, it is stopped again before the rollback.
    expect(readFileSync(join(machine.fake, 'undone'), 'utf8').trim()).toBe(isUp ? '2' : '1')
    expect(machine.ask()).toMatchObject({ phase: 'failed' })
    expect(existsSync(machine.at('swarmdeck.lock'))).toBe(false)
    expect(machine.isChangeRunning()).toBe(false)
  })
})

describe('a job', () => {
  beforeEach(() => {
    machine = createFakeJobNode()
  })

  it('starts Docker and deletes the copy if the change fails', async () => {
    await machine.run({ ...changes.copy, change: `${changes.copy.change}; return 7` })
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'the change failed' })
    expect(machine.runs()).toBe(true)
    expect(readdirSync(machine.dir)).not.toContain('swarm')
  })

  it('starts Docker although systemd’s start limit was reached', async () => {
    await machine.run({ ...changes.nothing, change: ': >"$FAKE/start-limit-hit"' })
    expect(machine.runs()).toBe(true)
  })

  it('starts Docker again if the job is canceled midway', async () => {
    const guard = machine.start({ ...changes.copy, change: blockingChange(':') })
    await machine.reached()
    expect(machine.runs()).toBe(false)
    writeFileSync(join(machine.dir, 'stop'), '')
    await waitForExit(guard)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'stopped' })
    expect(machine.runs()).toBe(true)
    expect(machine.isChangeRunning()).toBe(false)
  })

  it('lets a short change finish before rolling it back if the job is killed', async () => {
    await machine.run({
      change: 'kill -KILL $$; sleep 0.1; echo change >>"$root/order"',
      undo: 'echo undo >>"$root/order"',
      after: ':',
    })
    expect(machine.text('order')).toBe('change\nundo\n')
  })

  it('does not stop Docker if a stop was already requested', async () => {
    writeFileSync(join(machine.dir, 'stop'), '')
    await machine.run(changes.copy)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'stopped' })
    expect(machine.calls()).toEqual([])
  })

  it('finishes even if its supervisor script is killed', async () => {
    const guard = machine.start({ ...changes.copy, change: blockingChange(changes.copy.change) })
    await machine.reached()
    guard.kill('SIGKILL')
    await waitForExit(guard)
    writeFileSync(join(machine.fake, 'go'), '')
    await eventually(() => expect(machine.status().phase).toBe('packed'))
    expect(machine.runs()).toBe(true)
  })

  it('changes nothing if Docker cannot be stopped', async () => {
    writeFileSync(join(machine.fake, 'stop-fails'), '')
    await machine.run(changes.copy)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'Docker could not be stopped' })
    expect(machine.calls()).toEqual([
      'stop docker.socket docker.service',
      'start docker.socket docker.service',
    ])
  })

  it('rolls back and reports that Docker is down if it does not start', async () => {
    writeFileSync(join(machine.fake, 'start-fails'), '')
    await machine.run({ ...changes.replace('swarm.before'), change: `mv "$root/swarm" "$root/swarm.before"` })
    expect(machine.status()).toMatchObject({ phase: 'down', reason: 'Docker did not start' })
    expect(machine.text('swarm', 'raft', 'wal')).toBe('present')
  })

  it('respects the lock of a running job and takes over a stale lock', async () => {
    mkdirSync(machine.at('swarmdeck.lock'))
    writeFileSync(machine.at('swarmdeck.lock', 'who'), readOwnIdentity())
    await machine.run(changes.copy)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'another backup or restore is in progress' })
    expect(machine.calls()).toEqual([])
    expect(existsSync(machine.at('swarmdeck.lock'))).toBe(true)
    writeFileSync(machine.at('swarmdeck.lock', 'who'), `${process.pid} 1`)
    await machine.run(changes.copy)
    expect(machine.status().phase).toBe('packed')
  })

  it('takes over a lock with no recorded owner', async () => {
    mkdirSync(machine.at('swarmdeck.lock'))
    await machine.run(changes.copy)
    expect(machine.status().phase).toBe('packed')
  })

  it('deletes its working directory when idle, but not while a job is running', async () => {
    const rounds = join(machine.fake, 'rounds')
    writeFileSync(
      join(machine.dir, 'keeper'),
      cleanupScript.replace('sleep 5', `echo >>'${rounds}'; sleep 0.01`).replace('-lt 180', '-lt 3'),
    )
    writeFileSync(join(machine.dir, 'busy'), readOwnIdentity())
    const keeper = spawn('sh', [join(machine.dir, 'keeper'), machine.dir], { stdio: 'ignore' })
    await eventually(() => expect(readFileSync(rounds, 'utf8').length).toBeGreaterThan(6))
    expect(existsSync(machine.dir)).toBe(true)
    rmSync(join(machine.dir, 'busy'))
    await waitForExit(keeper)
    expect(existsSync(machine.dir)).toBe(false)
  })

  describe('that replaces the state', () => {
    const { change, undo, after } = changes.replace('swarm.before')
    const stageRestore = (): void => {
      mkdirSync(join(machine.dir, 'new', 'swarm', 'raft'), { recursive: true })
      writeFileSync(join(machine.dir, 'new', 'swarm', 'raft', 'wal'), 'restored')
    }

    it('moves the current state aside and can restore it', async () => {
      stageRestore()
      await machine.run({ change, undo, after })
      expect(machine.status()).toEqual({ phase: 'started' })
      expect(machine.text('swarm', 'raft', 'wal')).toBe('restored')
      expect(machine.text('swarm.before', 'raft', 'wal')).toBe('present')
      await machine.run(changes.putBack('swarm.before'))
      expect(machine.text('swarm', 'raft', 'wal')).toBe('present')
      expect(existsSync(machine.at('swarm.before'))).toBe(false)
      expect(existsSync(join(machine.dir, 'tried'))).toBe(false)
      expect(machine.runs()).toBe(true)
    })

    it.each(['nothing', 'an empty folder'])('treats %s as no state and can roll back to it', async (what) => {
      rmSync(machine.at('swarm'), { recursive: true })
      if (what !== 'nothing') mkdirSync(machine.at('swarm'))
      stageRestore()
      await machine.run({ change, undo, after })
      expect(machine.text('swarm', 'raft', 'wal')).toBe('restored')
      expect(existsSync(machine.at('swarm.before'))).toBe(false)
      await machine.run(changes.putBack('swarm.before'))
      expect(existsSync(machine.at('swarm'))).toBe(false)
    })

    it.each([
      ['before anything moved', 'return 1', 'present'],
      ['between the two moves', 'mv "$root/swarm" "$root/swarm.before"; return 1', 'present'],
      ['after both', `${change}\nreturn 1`, 'present'],
    ])('rolls back if it fails %s', async (_, breaking, wal) => {
      stageRestore()
      await machine.run({ change: breaking, undo, after })
      expect(machine.status().phase).toBe('failed')
      expect(machine.text('swarm', 'raft', 'wal')).toBe(wal)
      expect(existsSync(machine.at('swarm.before'))).toBe(false)
      expect(machine.runs()).toBe(true)
    })

    it('rolls back if it is killed at the end of the change', async () => {
      stageRestore()
      const guard = machine.start({ change: `${change}\n${blockingChange(':')}`, undo, after })
      await machine.reached()
      process.kill(Number(machine.workerId()), 'SIGKILL')
      await waitForExit(guard)
      expect(machine.text('swarm', 'raft', 'wal')).toBe('present')
      expect(machine.runs()).toBe(true)
    })

    it('does not overwrite a previously saved state', async () => {
      stageRestore()
      mkdirSync(machine.at('swarm.before'))
      writeFileSync(machine.at('swarm.before', 'mine'), '')
      await machine.run({ change, undo: ':', after })
      expect(machine.status().phase).toBe('failed')
      expect(machine.text('swarm', 'raft', 'wal')).toBe('present')
      expect(existsSync(machine.at('swarm.before', 'mine'))).toBe(true)
    })
  })

  describe('that decrypts the node key', () => {
    const { change, undo, after } = changes.ready({ locked: true, outside: false })
    const key = (): string => machine.text('swarm', 'certificates', 'swarm-node.key')
    beforeEach(() => writeFileSync(join(machine.dir, 'new.key'), 'open'))

    it('swaps the key, keeps its permissions and can restore the original', async () => {
      await machine.run({ change, undo, after })
      expect(key()).toBe('open')
      expect(statSync(machine.at('swarm', 'certificates', 'swarm-node.key')).mode & 0o777).toBe(0o600)
      expect(existsSync(join(machine.dir, 'new.key'))).toBe(false)
      await machine.run(changes.unready)
      expect(key()).toBe('locked')
      expect(readdirSync(machine.at('swarm', 'certificates'))).toEqual(['swarm-node.key'])
    })

    it('can start Docker outside the swarm and roll that back', async () => {
      const state = machine.at('swarm', 'docker-state.json')
      writeFileSync(state, 'before')
      const both = changes.ready({ locked: true, outside: true })
      await machine.run({ change: both.change, undo: both.undo, after: both.after })
      expect([existsSync(state), key()]).toEqual([false, 'open'])
      // Simulate the file that Docker leaves after a failed --force-new-cluster.
      writeFileSync(state, 'refused')
      await machine.run(changes.unready)
      expect([machine.text('swarm', 'docker-state.json'), key()]).toEqual(['before', 'locked'])
      writeFileSync(join(machine.dir, 'new.key'), 'open')
      await machine.run({ ...both, trial: 1 })
      expect([machine.text('swarm', 'docker-state.json'), key()]).toEqual(['before', 'locked'])
    })

    it('leaves the key encrypted on failure', async () => {
      await machine.run({ change: `${change}\nreturn 1`, undo, after })
      expect(key()).toBe('locked')
      expect(readdirSync(machine.dir).filter((name) => name.includes('key'))).toEqual([])
    })
  })
})
