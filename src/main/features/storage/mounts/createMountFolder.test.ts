import { existsSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { Access } from '#shared/access/access.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { FakeNode } from '#testing/backups/fakeNode.ts'
import { hostWithDisk, type FakeDisk } from '#testing/storage/hostPathFixture.ts'
import { stub } from '#testing/stub.ts'
import { createMountFolder } from './createMountFolder.ts'

const path = '/mnt/nas/notes'

interface Scenario extends FakeDisk {
  readonly caller?: Partial<Caller>
  readonly shareNodeIds?: readonly string[]
  readonly mkdir?: 'fails' | 'hasNoEffect' | 'lacksSudo'
}

async function create({ caller, shareNodeIds = [], mkdir, folders = [], ...disk }: Scenario) {
  const node = new FakeNode()
  node.dockerRoot = '/srv/docker'
  const shellHost = hostWithDisk({ ...disk, folders }, () => {
    if (mkdir === 'fails') return { code: 1, stdout: '', stderr: 'Read-only file system' }
    if (mkdir !== 'hasNoEffect') folders.push(path)
    if (mkdir === 'lacksSudo') throw new AppError('host.rootNeeded', 'No sudo.')
    return { code: 0, stdout: '', stderr: '' }
  })
  await createMountFolder(
    { path, node: { id: 'n1', hostname: 'node1' }, owner: String(process.getuid?.()), shareNodeIds },
    {
      nodeHost: async () => ({ ...node.host, ...shellHost }),
      logins: async () => null,
      caller: { via: 'browser', user: 'ada', ...caller },
    },
    new AbortController().signal,
  )
  return node
}

it('uses a container only if the login has no sudo', { tags: 'linux' }, async () => {
  expect((await create({})).created).toEqual([])
  expect(existsSync((await create({ mkdir: 'lacksSudo' })).pathOf(path))).toBe(true)
})

it('leaves an existing folder unchanged', async () => {
  await expect(create({ folders: [path], mkdir: 'fails' })).resolves.toBeDefined()
})

it.each<[string, Scenario, string]>([
  ['REST', { caller: { via: 'rest' } }, 'cannot create folders'],
  ['a rule', { caller: { ruleId: 'r1' } }, 'cannot create folders'],
  ['a stack-scoped token', { caller: { access: stub<Access>({ stacks: {} }) } }, 'cannot create folders'],
  ['an unmounted share', { share: 'unmounted' }, '/mnt/nas is not mounted'],
  ['a share that has disappeared', { shareNodeIds: ['n1'] }, 'no longer mounted'],
  ['a node that does not respond', { isSilent: true }, 'did not report'],
  ['a link to the system', { links: { [path]: '/etc/ssh/notes' } }, 'belongs to the system'],
  ['a link to Docker’s data', { links: { [path]: '/srv/docker/notes' } }, 'belongs to the system'],
  ['an error of mkdir', { mkdir: 'fails' }, 'Read-only file system'],
  ['a folder that is still missing', { mkdir: 'hasNoEffect' }, 'could not be created on node1'],
])('fails for %s', async (_, scenario, message) => {
  await expect(create(scenario)).rejects.toThrow(message)
})
