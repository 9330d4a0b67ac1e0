// The scripts of the work that is done on a machine while its engine is down.
import { execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { eventually } from '../../../../testing/lab/eventually.ts'
import {
  ended,
  playedMachine,
  shells,
  slow,
  type PlayedMachine,
} from '../../../../testing/cluster/jobFixture.ts'
import { keeperScript } from './jobScript.ts'
import { changes } from './stateChanges.ts'
import { lives } from './lookScript.ts'

/** This very process, as the scripts name one. */
const ownName = execFileSync('sh', ['-c', `${lives}\nwho ${process.pid}`], { encoding: 'utf8' })

let machine: PlayedMachine
afterEach(() => machine.close())

describe.each(shells)('a job on a machine with $shell', ({ words }) => {
  beforeEach(() => {
    machine = playedMachine(words)
  })

  it('copies the state while the engine is down, and packs it once that runs again', async () => {
    await machine.run({
      ...changes.copy,
      after: `cp "$FAKE/calls" "$FAKE/calls-before-packing"\n${changes.copy.after}`,
    })
    const now = machine.status()
    expect(now).toMatchObject({ phase: 'packed', bytes: statSync(join(machine.dir, 'archive')).size })
    const sum = execFileSync('sha256sum', [join(machine.dir, 'archive')], { encoding: 'utf8' }).slice(0, 64)
    expect(now).toMatchObject({ sha256: sum })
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
    'undoes the change and starts the engine though it gets %s',
    async (signal) => {
      const guard = machine.start({
        change: slow('echo changed >"$root/swarm/raft/wal"'),
        undo: ': >"$FAKE/undone"',
        after: ':',
      })
      await machine.reached()
      process.kill(Number(machine.workerId()), signal)
      if (signal === 'SIGHUP') writeFileSync(join(machine.fake, 'go'), '')
      await ended(guard)
      writeFileSync(join(machine.fake, 'go'), '')
      expect(machine.runs()).toBe(true)
      // A hang-up is the end of a login: the job goes on without it.
      expect(existsSync(join(machine.fake, 'undone'))).toBe(signal !== 'SIGHUP')
      expect(machine.status().phase).toBe(signal === 'SIGHUP' ? 'started' : 'failed')
    },
  )

  it.each([
    ['is down since', false],
    ['was started with the machine', true],
  ])('is brought to its end after a power loss, where the engine %s', async (_, isUp) => {
    const guard = machine.start({
      change: slow('return 0'),
      undo: 'echo "$(wc -l <"$FAKE/calls")" >"$FAKE/undone"',
      after: ':',
    })
    await machine.reached()
    guard.kill('SIGKILL')
    process.kill(Number(machine.workerId()), 'SIGKILL')
    await ended(guard)
    if (isUp) writeFileSync(join(machine.fake, 'engine'), '')
    // A killed process may be there for another moment.
    const end = { phase: 'failed', reason: 'it was killed on the machine' }
    await eventually(() => expect(machine.ask()).toEqual(end))
    expect(machine.runs()).toBe(true)
    // With the engine running it was stopped once more before anything was undone.
    expect(readFileSync(join(machine.fake, 'undone'), 'utf8').trim()).toBe(isUp ? '2' : '1')
    expect(machine.ask()).toMatchObject({ phase: 'failed' })
    expect(existsSync(machine.at('swarmdeck.lock'))).toBe(false)
    writeFileSync(join(machine.fake, 'go'), '')
  })
})

describe('a job', () => {
  beforeEach(() => {
    machine = playedMachine()
  })

  it('starts the engine where the change fails, and leaves no copy', async () => {
    await machine.run({ ...changes.copy, change: `${changes.copy.change}; return 7` })
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'the change failed' })
    expect(machine.runs()).toBe(true)
    expect(readdirSync(machine.dir)).not.toContain('swarm')
  })

  it('starts the engine when it is asked to stop in the middle', async () => {
    const guard = machine.start({ ...changes.copy, change: slow(':') })
    await machine.reached()
    expect(machine.runs()).toBe(false)
    writeFileSync(join(machine.dir, 'stop'), '')
    await ended(guard)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'stopped' })
    expect(machine.runs()).toBe(true)
    writeFileSync(join(machine.fake, 'go'), '')
  })

  it('never stops the engine when it was asked before', async () => {
    writeFileSync(join(machine.dir, 'stop'), '')
    await machine.run(changes.copy)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'stopped' })
    expect(machine.calls()).toEqual([])
  })

  it('finishes even where its guard was killed', async () => {
    const guard = machine.start({ ...changes.copy, change: slow(changes.copy.change) })
    await machine.reached()
    guard.kill('SIGKILL')
    await ended(guard)
    writeFileSync(join(machine.fake, 'go'), '')
    await eventually(() => expect(machine.status().phase).toBe('packed'))
    expect(machine.runs()).toBe(true)
  })

  it('leaves an engine alone that cannot be stopped', async () => {
    writeFileSync(join(machine.fake, 'stop-fails'), '')
    await machine.run(changes.copy)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'the engine could not be stopped' })
    expect(machine.calls()).toEqual([
      'stop docker.socket docker.service',
      'start docker.socket docker.service',
    ])
  })

  it('says loudly that the engine does not start, after the change was undone', async () => {
    writeFileSync(join(machine.fake, 'start-fails'), '')
    await machine.run({ ...changes.replace('swarm.before'), change: `mv "$root/swarm" "$root/swarm.before"` })
    expect(machine.status()).toMatchObject({ phase: 'down', reason: 'the engine did not start' })
    expect(machine.text('swarm', 'raft', 'wal')).toBe('present')
  })

  it('does not work beside another one, and takes over from one that died', async () => {
    mkdirSync(machine.at('swarmdeck.lock'))
    writeFileSync(machine.at('swarmdeck.lock', 'who'), ownName)
    await machine.run(changes.copy)
    expect(machine.status()).toEqual({ phase: 'failed', reason: 'another backup or restore works there' })
    expect(machine.calls()).toEqual([])
    expect(existsSync(machine.at('swarmdeck.lock'))).toBe(true)
    writeFileSync(machine.at('swarmdeck.lock', 'who'), `${process.pid} 1`)
    await machine.run(changes.copy)
    expect(machine.status().phase).toBe('packed')
  })

  it('takes over from one that died before it could say who it is', async () => {
    mkdirSync(machine.at('swarmdeck.lock'))
    await machine.run(changes.copy)
    expect(machine.status().phase).toBe('packed')
  })

  it('has its folder deleted when nobody asks for it any more, and not while a job works there', async () => {
    const rounds = join(machine.fake, 'rounds')
    writeFileSync(
      join(machine.dir, 'keeper'),
      keeperScript.replace('sleep 5', `echo >>'${rounds}'; sleep 0.01`).replace('-lt 180', '-lt 3'),
    )
    writeFileSync(join(machine.dir, 'busy'), ownName)
    const keeper = spawn('sh', [join(machine.dir, 'keeper'), machine.dir], { stdio: 'ignore' })
    await eventually(() => expect(readFileSync(rounds, 'utf8').length).toBeGreaterThan(6))
    expect(existsSync(machine.dir)).toBe(true)
    rmSync(join(machine.dir, 'busy'))
    await ended(keeper)
    expect(existsSync(machine.dir)).toBe(false)
  })

  describe('that replaces the state', () => {
    const { change, undo, after } = changes.replace('swarm.before')
    const arrived = (): void => {
      mkdirSync(join(machine.dir, 'new', 'swarm', 'raft'), { recursive: true })
      writeFileSync(join(machine.dir, 'new', 'swarm', 'raft', 'wal'), 'restored')
    }

    it('keeps the present one under its name, and can put it back', async () => {
      arrived()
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

    it.each(['nothing', 'an empty folder'])('takes %s for no state, and puts that back', async (what) => {
      rmSync(machine.at('swarm'), { recursive: true })
      if (what !== 'nothing') mkdirSync(machine.at('swarm'))
      arrived()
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
    ])('puts it back where it fails %s', async (_, breaking, wal) => {
      arrived()
      await machine.run({ change: breaking, undo, after })
      expect(machine.status().phase).toBe('failed')
      expect(machine.text('swarm', 'raft', 'wal')).toBe(wal)
      expect(existsSync(machine.at('swarm.before'))).toBe(false)
      expect(machine.runs()).toBe(true)
    })

    it('puts it back after a power loss in its last moment', async () => {
      arrived()
      const guard = machine.start({ change: `${change}\n${slow(':')}`, undo, after })
      await machine.reached()
      process.kill(Number(machine.workerId()), 'SIGKILL')
      await ended(guard)
      writeFileSync(join(machine.fake, 'go'), '')
      expect(machine.text('swarm', 'raft', 'wal')).toBe('present')
      expect(machine.runs()).toBe(true)
    })

    it('overwrites no state that was kept before', async () => {
      arrived()
      mkdirSync(machine.at('swarm.before'))
      writeFileSync(machine.at('swarm.before', 'mine'), '')
      await machine.run({ change, undo: ':', after })
      expect(machine.status().phase).toBe('failed')
      expect(machine.text('swarm', 'raft', 'wal')).toBe('present')
      expect(existsSync(machine.at('swarm.before', 'mine'))).toBe(true)
    })
  })

  describe('that opens the node’s key', () => {
    const { change, undo, after } = changes.ready({ locked: true, outside: false })
    const key = (): string => machine.text('swarm', 'certificates', 'swarm-node.key')
    beforeEach(() => writeFileSync(join(machine.dir, 'new.key'), 'open'))

    it('puts the other in its place with the same rights, and locks it again', async () => {
      await machine.run({ change, undo, after })
      expect(key()).toBe('open')
      expect(statSync(machine.at('swarm', 'certificates', 'swarm-node.key')).mode & 0o777).toBe(0o600)
      expect(existsSync(join(machine.dir, 'new.key'))).toBe(false)
      await machine.run(changes.unready)
      expect(key()).toBe('locked')
      expect(readdirSync(machine.at('swarm', 'certificates'))).toEqual(['swarm-node.key'])
    })

    it('lets the engine start in no swarm where that is asked for, and puts it back', async () => {
      const state = machine.at('swarm', 'docker-state.json')
      writeFileSync(state, 'before')
      const both = changes.ready({ locked: true, outside: true })
      await machine.run({ change: both.change, undo: both.undo, after: both.after })
      expect([existsSync(state), key()]).toEqual([false, 'open'])
      // As an engine leaves it that was refused a new cluster.
      writeFileSync(state, 'refused')
      await machine.run(changes.unready)
      expect([machine.text('swarm', 'docker-state.json'), key()]).toEqual(['before', 'locked'])
      writeFileSync(join(machine.dir, 'new.key'), 'open')
      await machine.run({ ...both, trial: 1 })
      expect([machine.text('swarm', 'docker-state.json'), key()]).toEqual(['before', 'locked'])
    })

    it('leaves it locked where something fails', async () => {
      await machine.run({ change: `${change}\nreturn 1`, undo, after })
      expect(key()).toBe('locked')
      expect(readdirSync(machine.dir).filter((name) => name.includes('key'))).toEqual([])
    })
  })
})
