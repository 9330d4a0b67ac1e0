// Mounts shares from real NFS and Samba servers on three nodes, and tests each cause of failure.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { share as shareSchema, type ShareInput, type ShareTest } from '#shared/model/data/networkShare.ts'
import { runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import type { LabApp } from '#testing/lab/labApp.ts'
import {
  addExport,
  dockerIn,
  hasVm,
  image,
  inVm,
  nfsServer,
  nodeAddress,
  VM_TIMEOUT_MS,
  resetServers,
  cleanVm,
  vmApp,
} from '#testing/lab/vmLab.ts'

const validShare = { kind: 'nfs', server: nfsServer, path: '/trusted', version: '4.2' } as const
const team = { kind: 'cifs', server: nfsServer, share: 'team', user: 'clerk' } as const

describe.skipIf(!hasVm)('the share test', { timeout: 1_200_000 }, () => {
  let lab: LabApp
  beforeAll(async () => {
    await cleanVm()
    lab = await vmApp()
  }, 900_000)
  afterEach(resetServers, VM_TIMEOUT_MS)
  afterAll(async () => {
    await lab.close()
    await cleanVm()
  }, VM_TIMEOUT_MS)

  /** Tests only node1 by default, because each container takes seconds to start in the VM. */
  const testShare = async (
    shareInput: ShareInput,
    { password = '', createFolder = false, everyNode = false } = {},
  ): Promise<ShareTest> => {
    const nodes = (await lab.app.handlers.nodes.list({ connectionId: lab.connectionId }, lab.context))
      .filter(({ hostname }) => everyNode || hostname === 'node1')
      .map(({ id }) => id)
    let last: ShareTest | null = null
    const share = shareSchema.parse(shareInput)
    const input = { connectionId: lab.connectionId, share, password, image, createFolder, nodes }
    for await (const each of lab.app.handlers.volumes.test(input, lab.context)) last = each
    if (last === null) throw new Error('The share test returned no result.')
    expect(last.error).toBeNull()
    expect(last.leftBehind).toEqual([])
    return last
  }
  const outcomes = ({ lines }: ShareTest) => lines.map(({ outcome }) => outcome)

  it('measures a working export on each node, names the node that a firewall blocks, and cleans up', async () => {
    inVm('iptables', '-I', 'INPUT', '-s', nodeAddress(2), '-p', 'tcp', '--dport', '2049', '-j', 'DROP')
    const test = await testShare(validShare, { everyNode: true })
    expect(outcomes(test)).toEqual(['ok', 'silent', 'ok'])
    for (const line of test.lines.filter(({ outcome }) => outcome === 'ok')) {
      expect(line.writeBytesPerSecond).toBeGreaterThan(0)
      expect(line.latencyMs).toBeGreaterThan(0)
      expect(line.rootSquash).toBeUndefined()
    }
    expect(inVm('find', '/srv/nfs', '-name', '.swarmdeck*')).toBe('')
    for (const node of [1, 2, 3]) {
      expect(dockerIn(node, 'volume', 'ls', '-q')).toBe('')
      expect(dockerIn(node, 'ps', '-aq')).toBe('')
    }
  })

  it('reports a read-only export, unless the share is meant to be read-only', async () => {
    const share = { ...validShare, path: '/srv/readonly', version: '3' } as const
    expect(outcomes(await testShare(share))).toEqual(['read-only'])
    expect(outcomes(await testShare({ ...share, readOnly: true }))).toEqual(['ok'])
  })

  it('says that a volume’s folder cannot be created on a read-only export', async () => {
    const options = { type: 'nfs', device: ':/srv/readonly/new', o: `addr=${nfsServer},nfsvers=3,nolock` }
    const action = {
      kind: 'volume.create',
      name: 'new',
      nodes: ['node1'] as string[],
      options,
      image,
      createFolder: true,
    } as const
    const result = await runToSuccess(lab, action).catch((error: unknown) => String(error))
    expect(result).toContain('cannot be created (Read-only file system)')
  })

  it('reports a missing folder, and creates it only on request', async () => {
    const share = { ...validShare, path: '/site/new folder/data' }
    const missing = await testShare(share)
    expect(outcomes(missing)).toEqual(['no-such-export'])
    expect(missing.fix).toEqual({
      kind: 'create-folder',
      parent: `${nfsServer}:/site`,
      folder: 'new folder/data',
    })
    expect(inVm('find', '/srv/nfs/site', '-mindepth', '1', '-type', 'd')).toBe('')
    expect(outcomes(await testShare(share, { createFolder: true }))).toEqual(['ok'])
    expect(inVm('stat', '-c', '%a', `/srv/nfs${share.path}`)).toBe('777')
    expect(dockerIn(1, 'volume', 'ls', '-q')).toBe('')
  })

  it('tests a private share, and creates its folder, as the owner', async () => {
    // NFS 4 looks up a subfolder as root, so other users must be able to enter its parent.
    inVm('install', '-d', '-o33', '-g33', '-m771', '/srv/nfs/own')
    const test = await testShare({ ...validShare, path: '/own/data' }, { createFolder: true })
    expect(test.lines).toMatchObject([{ outcome: 'ok', rootSquash: true }])
    expect(test.lines[0]?.plain).toContain('33:33')
    expect(inVm('stat', '-c', '%u:%g %a', '/srv/nfs/own/data')).toBe('33:33 771')
  })

  it('suggests NFS 3 for an export that has a different path in NFS 4', async () => {
    expect((await testShare({ ...validShare, path: '/srv/nfs' })).fix).toEqual({ kind: 'use-nfs3' })
  })

  it('reports root_squash, and a share that is full', async () => {
    const share = { ...validShare, version: '3', path: addExport('squashed', 'root_squash') } as const
    const squashed = await testShare(share)
    expect(squashed.lines).toMatchObject([{ outcome: 'ok', rootSquash: true }])
    inVm('sh', '-c', `cat /dev/zero >${share.path}/filler || true`)
    expect(outcomes(await testShare(share))).toEqual(['no-space'])
  })

  it('reports a host without an NFS server', async () => {
    // This address is a node that runs sshd but no NFS server.
    const wrongServer = await testShare({ ...validShare, server: nodeAddress(3) })
    expect(outcomes(wrongServer)).toEqual(['refused'])
  })

  it('lists the server’s exports from a node', async ({ skip }) => {
    skip(
      inVm('lab.sh', 'exec', 'node1', 'sh', '-c', 'command -v showmount || true') === '',
      'needs showmount on a node',
    )
    const { connectionId } = lab
    const { exports } = await lab.app.handlers.volumes.exports(
      { connectionId, server: nfsServer },
      lab.context,
    )
    expect(exports.map(({ path }) => path).sort()).toEqual([
      '/srv/nfs',
      '/srv/nfs/anonymous',
      '/srv/nfs/trusted',
      '/srv/readonly',
    ])
  })

  it('mounts a CIFS share with credentials', async () => {
    const test = await testShare(team, { password: 'open sesame' })
    expect(outcomes(test)).toEqual(['ok'])
    expect(inVm('ls', '-A', '/srv/team')).toBe('')
    expect(lab.hasRecorded('open sesame')).toBe(false)
  })

  it('reports rejected CIFS credentials without recording the password', async () => {
    const test = await testShare(team, { password: 'wrong horse' })
    expect(outcomes(test)).toEqual(['denied'])
    expect(test.lines[0]?.plain).toContain(nfsServer)
    expect(JSON.stringify(test)).not.toContain('wrong horse')
    expect(lab.hasRecorded('wrong horse')).toBe(false)
  })

  it('mounts a CIFS share as a guest if no user is given', async () => {
    expect(outcomes(await testShare({ ...team, share: 'open', user: '' }))).toEqual(['ok'])
  })

  it('reports a missing CIFS share and a read-only one', async () => {
    expect(outcomes(await testShare({ ...team, share: 'nobody' }, { password: 'open sesame' }))).toEqual([
      'no-such-export',
    ])
    expect(outcomes(await testShare({ ...team, share: 'papers' }, { password: 'open sesame' }))).toEqual([
      'not-writable',
    ])
  })
})
