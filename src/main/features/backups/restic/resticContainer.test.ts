// Tests how Swarmdeck handles each result of restic, which runs in a container on a fake node.
import { spawnSync } from 'node:child_process'
import { buffer } from 'node:stream/consumers'
import { beforeEach, describe, expect, test, vi, type MockInstance } from 'vitest'
import { DockerApiError } from '../../../../demo/dockerApiError.ts'
import { toolsWith, type AllTools } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import type { ExecOutput } from '#testing/backups/fakeNode.ts'
import { MemoryStorage, repositoryIn } from '#testing/backups/memoryStorage.ts'
import { fastForward } from '#testing/fastForward.ts'
import { manager } from '#testing/services/swarmFixtures.ts'
import { runToEnd } from '#core/actions/steps.ts'
import * as transfers from '#core/transfer/transfer.ts'
import { loadBackup } from '../restore/loadBackup.ts'
import { createSnapshotSources, withSnapshotWriter, type SnapshotWriter } from './createSnapshot.ts'
import { removeDeadLocks } from './locks.ts'
import { pruneRepository } from './prepareRepository.ts'
import { openDump, verifySnapshot } from './readSnapshot.ts'
import { ResticContainer } from './resticContainer.ts'
import { snapshotDump } from './snapshotDump.ts'

const { signal } = new AbortController()
const ID = 'a'.repeat(64)
const SNAPSHOT = `repo-1/snapshots/${ID}`
const DAMAGED = { code: 1, stderr: 'ciphertext verification failed' }
const node = manager('node1')
const backup = backupAt('2026-01-01T00:00:00.000Z', {
  sha256: ID,
  restic: { repository: 'repo-1', passwordHash: '', snapshotBytes: 1 },
})
const progress = { count: async function* () {}, add: () => {}, setStatus: () => {}, bytes: 0 }
const summaryOf = (fields = {}): string =>
  `${JSON.stringify({ snapshot_id: ID, total_files_processed: 1, ...fields })}\n`

let swarm: FakeDataSwarm
let storage: MemoryStorage
let tools: AllTools
/** The result of each restic command. The others succeed. */
let results: Record<string, ExecOutput>
/** The scripts that ran in restic's container. */
let scripts: string[]
const recordDamage = vi.fn<AllTools['storedBackups']['recordDamage']>()
beforeEach(() => {
  swarm = new FakeDataSwarm()
  storage = new MemoryStorage()
  results = {}
  scripts = []
  recordDamage.mockReset()
  swarm.node1.onExec = ({ script }) => {
    scripts.push(script.replace(/^.*"\$@"; }\n/s, ''))
    return Object.entries(results).find(([command]) => script.includes(`restic ${command}`))?.[1] ?? {}
  }
  const storedBackups: AllTools['storedBackups'] = {
    ...toolsWith({}).storedBackups,
    chooseRepository: async () => 'repo-1',
    openRepository: async (_, path) => repositoryIn(storage, path),
    openRepositoryOf: async () => repositoryIn(storage),
    recordDamage,
  }
  tools = swarm.context({ storedBackups }).tools
})

async function withContainer<T>(work: (container: ResticContainer) => Promise<T>): Promise<T> {
  await using container = await ResticContainer.start({ node, tools }, signal)
  return await work(container)
}

const withWriter = <T>(work: (writer: SnapshotWriter) => Promise<T>): Promise<T> =>
  withSnapshotWriter({ node, tools, destination: 's3', backup, setStatus: () => {} }, signal, work)

describe('a snapshot of files', () => {
  const create = () => withWriter((writer) => createSnapshotSources(writer, progress, signal).create())

  test.each([0, 1])('with %i files is empty only if it has none', async (count) => {
    results = { backup: { stdout: summaryOf({ total_files_processed: count }) } }
    expect(await create()).toMatchObject({ id: ID, isEmpty: count === 0 })
    expect(scripts.at(-1)).toMatch(/^sync /)
  })

  test('fails and is deleted if restic could not read some files', async () => {
    storage = new MemoryStorage(SNAPSHOT, 'repo-1/snapshots/earlier')
    results = { backup: { code: 3, stdout: summaryOf() } }
    await expect(create()).rejects.toThrow('Some files could not be read')
    expect(storage.paths()).toEqual(['repo-1/snapshots/earlier'])
  })

  test.each([
    ['reports no snapshot', { stdout: '{}\n' }, 'operation.failed'],
    ['ends with an unknown result', { code: null, stdout: summaryOf() }, 'link.lost'],
  ])('fails if restic %s', async (_, result, code) => {
    results = { backup: result }
    await expect(create()).rejects.toMatchObject({ code })
  })

  test('does not count as read during a pause if the pause ended first', async () => {
    const pause = new AbortController()
    const run: ResticContainer['run'] = (_repository, _script, _signal, onLine) => {
      onLine?.('held')
      return new Promise(() => {})
    }
    const reading = withWriter(async (writer) => {
      vi.spyOn(writer.container, 'run').mockImplementation(run)
      const { read } = await createSnapshotSources(writer, progress, signal).hold()
      setImmediate(() => pause.abort(new Error('The pause ended.')))
      return read(['volume/app.db'], pause.signal)
    })
    await expect(reading).rejects.toThrow('The pause ended.')
  })

  test('gives the password only to the script, and leaves no container', async () => {
    const requests: unknown[] = []
    swarm.node1.intercept = (request) => void requests.push(request)
    results = { backup: { stdout: summaryOf() } }
    await create()
    expect(JSON.stringify(requests)).not.toContain('secret')
    expect(swarm.node1.containers.size).toBe(0)
  })
})

describe('the container', () => {
  test('is stopped if restic keeps retrying', async () => {
    results = { check: { stderr: 'Stat(<config/>) returned error, retrying after 1s\n'.repeat(4) } }
    const { code } = await withContainer((each) => each.run(repositoryIn(storage), 'restic check', signal))
    expect([code, swarm.node1.created[0]?.state]).toEqual([null, 'exited'])
  })

  test('interrupts restic on a stop, and waits while it removes its lock', { tags: 'linux' }, async () => {
    await ResticContainer.start({ node, tools }, signal)
    const fakes = `wait() { kill -TERM $$; }; sleep() { :; }; killall() { echo "$@"; }
pidof() { [ $((checks += 1)) -le 2 ] && echo running; }`
    const script = `${fakes}\n${swarm.node1.created[0]?.config.Entrypoint.at(-1)}`
    // The empty folder in PATH keeps the script from running a real program.
    const { stdout } = spawnSync('/bin/sh', ['-c', script], { env: { PATH: swarm.node1.root } })
    expect(String(stdout)).toBe('-INT restic\nrunning\nrunning\n')
  })
})

describe('the check before a backup', () => {
  const prepare = () => withWriter(async ({ repository }) => repository.path)

  test('creates a repository only in an empty folder', async () => {
    storage = new MemoryStorage('repo-1/data/aa/a')
    results = { check: { code: 10 } }
    expect(await prepare()).toBe('repo-2')
    expect(scripts.filter((script) => script.includes('init'))).toHaveLength(1)
    expect(recordDamage.mock.calls).toMatchObject([[{ path: 'repo-1' }, signal]])
  })

  test.each([
    ['the storage is unreachable', { check: { code: 1, stderr: 'dial tcp: repository contains errors' } }],
    ['the repository cannot be created', { check: { code: 10 }, init: { code: 1, stderr: 'dial tcp' } }],
  ])('fails without marking any backup if %s', async (_, failures) => {
    results = failures
    await expect(prepare()).rejects.toMatchObject({ code: 'backup.destinationRefused' })
    expect(recordDamage).not.toHaveBeenCalled()
  })

  test('fails if every repository is damaged', async () => {
    results = { check: DAMAGED }
    await expect(prepare()).rejects.toMatchObject({ code: 'backup.damaged' })
  })

  test('does not let two backups create the same repository at once', async () => {
    results = { check: { code: 10 } }
    const { onExec } = swarm.node1
    swarm.node1.onExec = (exec) => {
      if (exec.script.includes('restic init')) results = {}
      return onExec(exec)
    }
    await Promise.all([prepare(), prepare()])
    expect(scripts.map((script) => script.split(' ')[1])).toEqual(['check', 'init', 'check'])
  })
})

describe('a lock', () => {
  /** Returns whether the lock of a restic container on node2 is kept. */
  async function isKept(change: (owner: ResticContainer) => string | void): Promise<boolean> {
    const owner = await ResticContainer.start({ node: { id: 'node2', hostname: 'node2' }, tools }, signal)
    const hostname = change(owner) ?? swarm.node2.created[0]?.config['Hostname']
    storage = new MemoryStorage(`repo-1/locks/${ID}`)
    results = { list: { stdout: `${ID} ${JSON.stringify({ hostname })}\n` } }
    await withContainer((each) => removeDeadLocks(each, repositoryIn(storage), tools, signal))
    return storage.files.size === 1
  }
  const failRequests = (): never => {
    throw new DockerApiError(500, 'internal error')
  }

  test.each<[string, (owner: ResticContainer) => string | void, boolean]>([
    ['is gone', () => swarm.node2.containers.clear(), false],
    ['has exited', ({ name }) => void swarm.node2.addContainer(name, {}, 'exited'), false],
    ['is running', () => {}, true],
    ['is on an unreachable node', () => void (swarm.node2.isReachable = false), true],
    ['cannot be inspected', () => void (swarm.node2.intercept = failRequests), true],
    ['has an unknown state', () => void (swarm.node2.intercept = () => ({})), true],
    ['is the user’s own restic', () => 'laptop.local', true],
  ])('is removed only if its owner has ended: the owner %s', async (_, change, expected) => {
    expect(await isKept(change)).toBe(expected)
    expect(scripts.join()).not.toContain('--remove-all')
  })
})

test.each([{ code: 1 }, { stderr: 'unable to remove data/aa/a' }])('a prune fails with %j', async (prune) => {
  results = { prune }
  await expect(pruneRepository(repositoryIn(storage), 'node1', tools, signal)).rejects.toThrow(
    'restic failed',
  )
  expect(scripts).toEqual(['restic prune'])
})

describe('reading a snapshot', () => {
  const options = () => ({ node, tools, backup })
  const bytes = Buffer.alloc(0)
  const writeDump = async (path = '/dump') => {
    const target = { container: 'db', path, isPipe: false, head: bytes, skippedBytes: 0, tail: bytes }
    await openDump(options(), signal).writeOnNode?.(target, signal)
  }
  const restore = (folder: string | null = null) => {
    const target = { volume: 'staging', folder, database: null }
    return runToEnd(loadBackup(swarm.node1.host, { backup, node, server: null }, target, tools, signal))
  }

  test.each<[string, () => Promise<unknown>]>([
    ['a test', () => verifySnapshot(options(), signal)],
    ['a restore of files', restore],
    ['the start of a dump', () => buffer(openDump(options(), signal).data)],
    ['the load of a dump', writeDump],
  ])('fails %s if the data is damaged, and holds a lock', async (_, read) => {
    results = { dump: DAMAGED, restore: DAMAGED }
    await expect(read()).rejects.toMatchObject({ code: 'backup.damaged' })
    expect(scripts).toEqual([expect.stringMatching(new RegExp(`--retry-lock .*${ID}`))])
    expect(scripts[0]).not.toContain('--no-lock')
  })

  test('restores into the hidden folder of a share, and returns files to verify', async () => {
    results = { restore: { stdout: 'files 2\nsample 3 volume/a b\nsample 5 volume/c\n' } }
    expect((await restore('hidden')).expected).toEqual([
      { path: 'a b', bytes: 3 },
      { path: 'c', bytes: 5 },
    ])
    expect(scripts[0]).toContain('--target /volume/hidden ')
    expect(swarm.node1.created[0]?.config.HostConfig.Mounts).toMatchObject([
      { Source: 'staging', ReadOnly: false },
    ])
  })

  // Bash stands in for the BusyBox shell, because older versions of Dash have no `pipefail`.
  test.each<[string, () => Promise<unknown>]>([
    ['files', restore],
    ['a dump', () => writeDump('./dump')],
  ])('passes on the exit code of restic after %s', { tags: 'linux' }, async (_, read) => {
    await read()
    const script = `restic() { return 9; }; cd() { :; }; mkdir volume\n${scripts[0]}`
    expect(spawnSync('bash', ['-c', script], { cwd: swarm.node1.root }).status).toBe(9)
  })
})

describe('a snapshot of a dump', () => {
  const TABLE = 'CREATE TABLE a ();\n'
  const END = '-- PostgreSQL database cluster dump complete\n'
  const isConfirmed = (): boolean => scripts.includes(': >/dev/shm/complete')
  let writeScript = ''

  function dump(end: string, code = 0) {
    results = { backup: { stdout: summaryOf() }, ...results }
    swarm.node1.addContainer('db', {})
    const pipe = async (
      _source: unknown,
      target: transfers.PipeCommand,
      { onOutput }: { onOutput: (text: string) => void },
    ) => {
      writeScript = target.command.at(-1) ?? ''
      onOutput(btoa(end))
      return { source: { code, stderr: '' }, target: { code: 0, stderr: '' } }
    }
    const openTransfer: MockInstance = vi.spyOn(transfers, 'openTransfer')
    openTransfer.mockResolvedValue({ pipe })
    const ends = { source: node, target: node, nodeHost: async () => swarm.node1.host }
    const database = { container: 'db', kind: 'postgres', name: 'db' } as const
    return fastForward(() =>
      withWriter((writer) => snapshotDump(writer, database, { ends, progress }, signal)),
    )
  }

  test.each([
    [TABLE + END, false],
    [END, true],
  ])('is confirmed if the dump is complete: %j', async (end, isEmpty) => {
    expect([await dump(end), isConfirmed()]).toMatchObject([{ id: ID, isEmpty }, true])
  })

  test.each([
    ['is incomplete', TABLE, 0],
    ['failed', END, 1],
  ])('is not confirmed if the dump %s', async (message, end, code) => {
    await expect(dump(end, code)).rejects.toThrow(`The dump of db ${message}`)
    expect(isConfirmed()).toBe(false)
  })

  test('fails on the node if restic did not get the whole dump', { tags: 'linux' }, async () => {
    await dump(END)
    const script = writeScript.replaceAll('/dev/shm', '.')
    const run = (code: number) =>
      spawnSync('bash', ['-c', `mkfifo() { :; }; tee() { return ${code}; }\n${script}`], {
        cwd: swarm.node1.root,
      }).status
    expect([run(0), run(9)]).toEqual([0, 9])
  })

  test('is saved by restic only after the confirmation', { tags: 'linux' }, async () => {
    await dump(END)
    const { root } = swarm.node1
    const command = scripts.join('\n').split('--stdin-from-command -- ')[1]?.split('\n: >')[0] ?? ''
    const script = `sh() { sleep() { tries=1200; }; eval "$2"; }\n${command.replaceAll('/dev/shm', '.')}`
    const run = (files: string) =>
      spawnSync('bash', ['-c', `touch ${files}\n${script}`], { cwd: root }).status
    expect([run('dump'), run('complete')]).toEqual([1, 0])
  })
})
