// Tests network shares that fail while tasks use them. The health warnings, alerts, metrics and errors must
// name the file server.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import type { VolumeInventory } from '#shared/model/data/volume.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { scrape } from '../../../src/main/server/prometheus.ts'
import { eventually } from '#testing/lab/eventually.ts'
import type { LabApp } from '#testing/lab/labApp.ts'
import {
  addExport,
  isEngine20,
  dockerIn,
  hasVm,
  image,
  inVm,
  nfsServer,
  VM_TIMEOUT_MS,
  cleanVm,
  vmApp,
} from '#testing/lab/vmLab.ts'

describe.skipIf(!hasVm)('the health of shares in use', { timeout: 1_200_000 }, () => {
  let lab: LabApp
  const client = () => localClient(contract, lab.app.handlers, lab.context.caller)
  const cluster = () => ({ connectionId: lab.connectionId })
  beforeAll(async () => {
    await cleanVm()
    lab = await vmApp({ worksInBackground: true, shareCheckIntervalMs: 2000 })
    for (const rule of (await client().alerts.rules()).rules)
      if (rule.id.startsWith('share')) await client().alerts.saveRule({ ...rule, minutes: 0 })
  }, 900_000)
  afterEach(() => cleanVm(), VM_TIMEOUT_MS)
  afterAll(() => lab.close())

  const findings = async () =>
    (await client().cluster.health(cluster())).reasons.flatMap(({ kind, subject }) =>
      kind.startsWith('share') ? [`${kind} ${subject}`] : [],
    )
  const alerts = async () => {
    for await (const list of client().alerts.watch(cluster())) return list
    return []
  }
  const expectAlert = (kind: string, ruleName: string) =>
    eventually(async () => {
      expect(await findings()).toEqual([`${kind} ${nfsServer}`])
      const open = (await alerts()).find((alert) => alert.ruleName === ruleName && alert.endedAt === null)
      expect(open?.text).toContain(nfsServer)
    })
  const metric = async (name: string) =>
    (await scrape(client(), lab.connectionId, lab.context.signal))
      .split('\n')
      .filter((line) => line.startsWith(`swarmdeck_${name}{`) && line.includes(`server="${nfsServer}"`))
      .map((line) => Number(line.split(' ').at(-1)))
  const readVolumes = async () => {
    let last: VolumeInventory | null = null
    for await (const each of client().volumes.read({ ...cluster(), sizes: false })) last = each
    return last
  }

  it('reports a share that fills up, and servers that hang and recover', async () => {
    const path = addExport('small', 'no_root_squash')
    // Create the volumes before the service. The service's spec then has only the volume names, and does not
    // reveal that the volumes are network shares.
    const create = (name: string, ...options: string[]) =>
      dockerIn(2, 'volume', 'create', ...options.flatMap((option) => ['-o', option]), name)
    create('small', 'type=nfs', `device=:${path}`, `o=addr=${nfsServer},nfsvers=3,nolock,hard`)
    create(
      'team',
      'type=cifs',
      `device=//${nfsServer}/team`,
      `o=addr=${nfsServer},username=clerk,password=open sesame`,
    )
    const mounts = ['small', 'team'].flatMap((name) => ['--mount', `source=${name},target=/${name}`])
    dockerIn(
      1,
      'service',
      'create',
      '-d',
      '--name',
      'user',
      '--constraint',
      'node.hostname==node2',
      ...mounts,
      image,
    )
    await eventually(async () => {
      const mounted = await client().volumes.mounted(cluster())
      expect(mounted.map(({ totalBytes }) => totalBytes !== null)).toEqual([true, true])
    })
    expect(await findings()).toEqual([])
    expect((await readVolumes())?.volumes.find(({ name }) => name === 'small')).toMatchObject({
      space: { totalBytes: 32 * 1024 * 1024 },
      on: [{ createdAt: null }],
    })

    inVm('sh', '-c', `cat /dev/zero >${path}/filler || true`)
    await expectAlert('shareFull', 'Share filling up')
    expect(await metric('share_free_bytes')).toContain(0)
    inVm('rm', `${path}/filler`)

    inVm('iptables', '-I', 'INPUT', '-p', 'tcp', '--dport', '2049', '-j', 'DROP')
    await expectAlert('shareHung', 'Share not responding')
    expect((await metric('share_up')).sort((a, b) => a - b)).toEqual([0, 1])
    // The listing hangs only after the NFS client's attribute cache expires.
    await eventually(async () => {
      const reading = await readVolumes()
      expect(reading?.volumes.find(({ name }) => name === 'small')?.shareProblem).toContain('2049')
      expect(reading?.nodes.map(({ error }) => error)).toMatchObject([
        null,
        isEngine20()
          ? {
              code: 'volume.mountFailed',
              details: { servers: [nfsServer], shares: [`${nfsServer}:${path}`] },
            }
          : null,
        null,
      ])
    })

    inVm('iptables', '-I', 'INPUT', '-p', 'tcp', '--dport', '445', '-j', 'DROP')
    await eventually(async () => expect(await metric('share_up')).toEqual([0, 0]))
    const checks = inVm('lab.sh', 'exec', 'node2', 'sh', '-c', 'pgrep -cx stat || true')
    expect(Number(checks)).toBeLessThanOrEqual(2)

    inVm('iptables', '-F', 'INPUT')
    await eventually(async () => expect(await findings()).toEqual([]), VM_TIMEOUT_MS)
  })

  it('names root_squash when Docker cannot copy the image’s files into the share', async () => {
    const path = addExport('squashed', 'root_squash')
    const mount = `source=seed,target=/www,volume-opt=type=nfs,volume-opt=device=:${path},"volume-opt=o=addr=${nfsServer},nfsvers=3,nolock"`
    dockerIn(
      1,
      'service',
      'create',
      '-d',
      '--name',
      'seeded',
      '--restart-condition',
      'none',
      '--mount',
      mount,
      image,
    )
    await eventually(async () => {
      const { reason } = await client().services.get({ ...cluster(), service: 'seeded' })
      expect(reason?.plain).toContain('root_squash')
      expect(reason?.remedy).toContain('nocopy')
    })
  })
})
