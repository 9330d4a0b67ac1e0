// Volume actions on a real swarm, verified with the Docker CLI on each node.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { ShareTest } from '#shared/model/data/networkShare.ts'
import type { Volume, VolumeInventory } from '#shared/model/data/volume.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { eventually } from '#testing/lab/eventually.ts'

const image = 'registry.lab:5000/web:1.0'
const createService = (name: string, mount: string, ...flags: string[]): string =>
  dockerOn(
    1,
    'service',
    'create',
    '--name',
    name,
    '--mount',
    mount,
    ...flags,
    '--update-monitor=1s',
    '--stop-grace-period=1s',
    image,
  )
const volumesOn = (node: number): string[] => dockerOn(node, 'volume', 'ls', '-q').split('\n').filter(Boolean)
const fileOn = (node: number, volume: string, file: string): string =>
  labScript('exec', `node${node}`, 'cat', `/var/lib/docker/volumes/${volume}/_data/${file}`).trim()

describe.skipIf(!hasLab)('storage, on the lab', () => {
  let lab: LabApp
  let ids: string[] = []
  beforeAll(async () => {
    lab = await labApp()
    ids = ['node1', 'node2', 'node3'].map((name) => dockerOn(1, 'node', 'inspect', '-f', '{{.ID}}', name))
  })
  afterEach(async () => {
    for (const each of dockerOn(1, 'service', 'ls', '-q').split('\n').filter(Boolean))
      tryOn(1, 'docker', 'service', 'rm', each)
    await eventually(() => {
      for (const node of [1, 2, 3]) {
        for (const each of dockerOn(node, 'ps', '-aq').split('\n').filter(Boolean))
          tryOn(node, 'docker', 'rm', '-f', each)
        for (const each of volumesOn(node)) tryOn(node, 'docker', 'volume', 'rm', '-f', each)
        expect(volumesOn(node)).toEqual([])
      }
    })
  })
  afterAll(() => lab.close())

  const read = async (sizes = false): Promise<VolumeInventory> => {
    let last: VolumeInventory | null = null
    const { connectionId, context } = lab
    for await (const each of lab.app.handlers.volumes.read({ connectionId, sizes }, context)) last = each
    if (last === null) throw new Error('nothing was read')
    return last
  }
  const getVolume = async (name: string): Promise<Volume> => {
    const found = (await read()).volumes.find((each) => each.name === name)
    if (found === undefined) throw new Error(`no volume ${name}`)
    return found
  }
  const testShare = async (server: string, signal = lab.context.signal): Promise<ShareTest[]> => {
    const seen: ShareTest[] = []
    const share = {
      kind: 'nfs',
      server,
      path: '/srv/data',
      version: '4',
      readOnly: false,
      retry: 'soft',
      extra: '',
    } as const
    const input = { connectionId: lab.connectionId, share, password: '', image }
    for await (const each of lab.app.handlers.volumes.test(input, { ...lab.context, signal })) seen.push(each)
    return seen
  }

  it('groups volumes from all nodes by name, with their differences, users and sizes', async () => {
    dockerOn(1, 'volume', 'create', 'data')
    dockerOn(
      2,
      'volume',
      'create',
      '--opt',
      'type=tmpfs',
      '--opt',
      'device=tmpfs',
      '--opt',
      'o=size=1m',
      'data',
    )
    createService('app', 'type=volume,source=data,target=/data', '--constraint', 'node.hostname==node1')
    const data = await getVolume('data')
    expect(data.on.map(({ hostname }) => hostname)).toEqual(['node1', 'node2'])
    expect(data.differs).toEqual(['device', 'o', 'type'])
    expect(data.services).toEqual([expect.objectContaining({ name: 'app', target: '/data' })])
    expect(data.on[0]?.users).toEqual([expect.objectContaining({ service: 'app', running: true })])
    expect(data.on[0]?.sizeBytes).toBeNull()
    labScript(
      'exec',
      'node1',
      'sh',
      '-c',
      'head -c 5000 /dev/zero > /var/lib/docker/volumes/data/_data/zeros',
    )
    const sized = (await read(true)).volumes.find(({ name }) => name === 'data')
    expect(sized?.on[0]?.sizeBytes).toBeGreaterThanOrEqual(5000)
  })

  it('reports an unreachable node and lists the volumes of the others', async () => {
    dockerOn(1, 'volume', 'create', 'seen')
    labScript('cut', 'node3')
    try {
      const { nodes, volumes } = await read()
      expect(nodes.map(({ hostname, state }) => [hostname, state])).toEqual([
        ['node1', 'read'],
        ['node2', 'read'],
        ['node3', 'failed'],
      ])
      expect(nodes[2]?.error?.message).not.toBe('')
      expect(volumes.map(({ name }) => name)).toContain('seen')
    } finally {
      labScript('heal', 'node3')
    }
    await eventually(async () => expect((await read()).nodes[2]?.state).toBe('read'))
  })

  it('creates a volume on selected nodes, skips an identical one and refuses a conflicting one', async () => {
    dockerOn(2, 'volume', 'create', '--opt', 'type=tmpfs', '--opt', 'device=tmpfs', 'scratch')
    dockerOn(3, 'volume', 'create', 'scratch')
    const options = { type: 'tmpfs', device: 'tmpfs' }
    const action = { kind: 'volume.create', name: 'scratch', nodes: ids, options } as const
    const { consequences } = await lab.preview(action)
    expect(consequences.map(({ text }) => text)).toEqual([
      expect.stringContaining('node2'),
      expect.stringContaining('node3'),
    ])
    await expect(lab.run(action)).rejects.toMatchObject({ code: 'object.name' })
    expect(volumesOn(1)).toEqual([])
    const ended = await lab.runToEnd({ ...action, nodes: ids.slice(0, 2) })
    expect(ended.state, formatOperation(ended)).toBe('converged')
    expect(ended.steps.map(({ state }) => state)).toEqual(['done', 'skipped'])
    expect(dockerOn(1, 'volume', 'inspect', '-f', '{{json .Options}}', 'scratch')).toBe(
      '{"device":"tmpfs","type":"tmpfs"}',
    )
    expect(dockerOn(3, 'volume', 'inspect', '-f', '{{json .Options}}', 'scratch')).toBe('null')
  })

  it('removes unused volumes, but not volumes that a service or container uses', async () => {
    createService('app', 'type=volume,source=used,target=/data', '--constraint', 'node.hostname==node2')
    dockerOn(1, 'volume', 'create', 'free')
    const remove = (name: string, node: number, force = false): ActionInput => ({
      kind: 'volume.remove',
      volumes: [{ node: ids[node - 1] ?? '', name }],
      force,
    })
    expect((await lab.runToEnd(remove('free', 1))).state).toBe('converged')
    expect(volumesOn(1)).toEqual([])
    await expect(lab.run(remove('used', 2))).rejects.toMatchObject({ code: 'volume.inUse' })
    await expect(lab.run(remove('used', 2, true))).rejects.toMatchObject({ code: 'volume.inUse' })
    expect(volumesOn(2)).toEqual(['used'])
  })

  it('stops a service, migrates its data and removes the old volume', async () => {
    createService(
      'app',
      'type=volume,source=old,target=/data',
      '--replicas',
      '2',
      '--constraint',
      'node.hostname==node2',
    )
    labScript('exec', 'node2', 'sh', '-c', 'echo kept >/var/lib/docker/volumes/old/_data/file')
    const action = {
      kind: 'volume.migrate',
      volume: 'old',
      name: 'new',
      options: {},
      labels: { tier: 'fast' },
      copy: true,
      image,
      stopFirst: true,
      removeOld: true,
    } as const
    const { consequences, destructive } = await lab.preview(action)
    expect(destructive).toBe(true)
    expect(consequences.map(({ text }) => text)).toEqual([
      expect.stringMatching(/app.*stop/),
      expect.stringContaining('node2'),
      expect.stringContaining('app'),
      expect.stringMatching(/old.*node2/),
    ])
    const ended = await lab.runToEnd(action)
    expect(ended.state, formatOperation(ended)).toBe('converged')
    expect(fileOn(2, 'new', 'file')).toBe('kept')
    expect(volumesOn(2)).toEqual(['new'])
    expect(
      dockerOn(
        1,
        'service',
        'inspect',
        '-f',
        '{{(index .Spec.TaskTemplate.ContainerSpec.Mounts 0).Source}} {{.Spec.Mode.Replicated.Replicas}}',
        'app',
      ),
    ).toBe('new 2')
  })

  it('keeps the service running and the old volume intact if the migration fails', async () => {
    createService(
      'app',
      'type=volume,source=old,target=/data',
      '--replicas',
      '1',
      '--constraint',
      'node.hostname==node2',
    )
    const action = {
      kind: 'volume.migrate',
      volume: 'old',
      name: 'new',
      options: { type: 'nfs', device: ':/srv', o: 'addr=127.0.0.1,nfsvers=4' },
      copy: true,
      image,
      stopFirst: true,
      removeOld: true,
    } as const
    const ended = await lab.runToEnd(action)
    expect(ended.state, formatOperation(ended)).toBe('failed')
    expect(ended.error?.code).toBe('volume.mountFailed')
    expect(dockerOn(1, 'service', 'inspect', '-f', '{{.Spec.Mode.Replicated.Replicas}}', 'app')).toBe('1')
    expect(volumesOn(2)).toContain('old')
  })

  it('reports why no node can mount a share, and leaves nothing behind', async () => {
    // The mount must fail: nothing listens on 127.0.0.1:2049, and the test swarm's kernel has no NFS support.
    const seen = await testShare('127.0.0.1')
    const last = seen.at(-1)
    expect(last).toMatchObject({ ended: true, leftBehind: [], error: null })
    expect(last?.lines.map(({ hostname, outcome }) => [hostname, outcome])).toEqual([
      ['node1', 'no-client'],
      ['node2', 'no-client'],
      ['node3', 'no-client'],
    ])
    expect(last?.lines[0]?.engine).toMatch(/failed to mount local volume.*no such device/)
    await expectNoLeftovers()
  })

  it('cleans up if the share test is stopped', async () => {
    const stop = new AbortController()
    const input = {
      connectionId: lab.connectionId,
      password: '',
      image,
      share: {
        kind: 'nfs',
        server: '127.0.0.1',
        path: '/x',
        version: '4',
        readOnly: false,
        retry: 'soft',
        extra: '',
      },
    } as const
    for await (const each of lab.app.handlers.volumes.test(input, { ...lab.context, signal: stop.signal }))
      if (each.lines.some(({ state }) => state === 'running')) stop.abort()
    await expectNoLeftovers()
  })

  async function expectNoLeftovers(): Promise<void> {
    await eventually(() => {
      expect(dockerOn(1, 'service', 'ls', '-q')).toBe('')
      for (const node of [1, 2, 3]) {
        expect(volumesOn(node)).toEqual([])
        expect(dockerOn(node, 'ps', '-aq')).toBe('')
      }
    })
  }
})
