// Follows a share through its life, with only the actions and commands that Swarmdeck offers.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { share as shareSchema, type ShareTest } from '#shared/model/data/networkShare.ts'
import { buildExportCommands, DEFAULT_EXPORT_PATH } from '#shared/storage/exportCommands.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import type { LabApp } from '#testing/lab/labApp.ts'
import {
  cleanVm,
  dockerIn,
  hasVm,
  image,
  inVm,
  nfsServer,
  nodeAddress,
  tryInVm,
  VM_TIMEOUT_MS,
  vmApp,
} from '#testing/lab/vmLab.ts'
import {
  clientOf,
  planSavedFile,
  runToSuccess,
  serviceVerbs,
} from '#testing/storage/volumeMigrationFixture.ts'
import { HELPER_IMAGE } from '#core/images/helperImage.ts'

const NODES = [1, 2, 3]
const OLD_SERVER = '10.77.0.4'
const STACK_FILE = `services:
  app:
    image: ${image}
    user: "33:33"
    command: sleep 100000
    stop_grace_period: 1s
    deploy: { replicas: 2, placement: { max_replicas_per_node: 1, constraints: [node.role == worker] }, update_config: { parallelism: 0, monitor: 100ms } }
`

const changeOldAddress = (verb: 'add' | 'del') =>
  tryInVm('ip', 'address', verb, `${OLD_SERVER}/24`, 'dev', 'vm-up')
const inTask = (node: number, script: string): string =>
  dockerIn(
    node,
    'exec',
    dockerIn(node, 'ps', '-qf', 'name=cloud_app.'),
    'sh',
    '-ec',
    `cd /data; umask 077; ${script}`,
  )
const describeFiles = (node: number): string =>
  inTask(node, `{ find * -type f -exec sha256sum {} +; find * -exec stat -c '%N %u:%g %a' {} +; } | sort`)

describe.skipIf(!hasVm)('the life of a share', { timeout: 4 * VM_TIMEOUT_MS }, () => {
  let lab: LabApp
  const cluster = () => ({ connectionId: lab.connectionId })
  const run = (action: ActionInput) => runToSuccess(lab, action, VM_TIMEOUT_MS)
  beforeAll(async () => {
    await cleanVm()
    for (const node of NODES) {
      dockerIn(node, 'pull', '-q', image)
      dockerIn(node, 'tag', image, HELPER_IMAGE)
    }
    lab = await vmApp({ worksInBackground: true, shareCheckIntervalMs: 10_000 })
  }, 900_000)
  afterEach(async () => {
    changeOldAddress('add')
    await cleanVm()
    changeOldAddress('del')
  }, VM_TIMEOUT_MS)
  afterAll(async () => {
    await lab.close()
    for (const node of NODES) dockerIn(node, 'rmi', HELPER_IMAGE)
  }, VM_TIMEOUT_MS)

  /** Tests the share on every node with the form's defaults, and returns its volume options. */
  async function testShare(server: string, path: string) {
    const share = shareSchema.parse({ kind: 'nfs', server, path })
    let last: ShareTest | undefined
    for await (last of clientOf(lab).volumes.test({
      ...cluster(),
      share,
      password: '',
      image: HELPER_IMAGE,
    }));
    expect(last?.lines).toMatchObject(NODES.map(() => ({ outcome: 'ok' })))
    return shareOptions(share)
  }

  const listProblems = async () => (await clientOf(lab).cluster.health(cluster())).reasons

  async function findRemedy() {
    let offered: ActionInput | undefined
    await eventually(async () => {
      offered = (await listProblems()).find(({ kind }) => kind === 'shareHung')?.action?.action
      expect(offered).toBeDefined()
    })
    if (offered?.kind !== 'volume.relocate') throw new Error('The problem has another remedy.')
    return offered
  }

  async function expectOneShare(marker: string): Promise<void> {
    inTask(2, `echo ${marker} >.marker`)
    expect([inTask(3, 'cat .marker'), inVm('cat', '/srv/nfs/cloud/.marker')]).toEqual([marker, marker])
    await eventually(async () => expect(await listProblems()).toEqual([]))
  }

  it('is created, backed up, restored, moved and remounted on a default export', async () => {
    changeOldAddress('add')
    inVm(...'install -d -o 33 -g 33 -m 770 /srv/nfs/cloud'.split(' '))
    const source = {
      files: [{ path: 'stack.yml', text: STACK_FILE, encoding: 'utf8' as const }],
      compose: ['stack.yml'],
    }
    const plan = await clientOf(lab).stacks.plan({
      ...cluster(),
      stack: 'cloud',
      prune: false,
      resolveImage: 'never',
      source,
    })
    await run({ kind: 'stack.deploy', stack: 'cloud', plan: plan.id })
    const options = await testShare(OLD_SERVER, '/cloud')
    await run({
      kind: 'volume.mount',
      service: 'cloud_app',
      name: 'files',
      target: '/data',
      options,
      stackFile: true,
    })

    inTask(
      2,
      'mkdir -m 770 home; head -c 490000 /dev/urandom >home/photo; echo secret >config; ln -s home/photo link',
    )
    const files = describeFiles(2)
    expect(files).toContain('home/photo 33:33 600')
    const disk = await openDestination('disk')
    onTestFinished(() => disk.close())
    await disk.addTo(lab)
    const backUp: ActionInput = { kind: 'backup.create', sources: [], stack: 'cloud', destination: 'disk' }
    await run(backUp)
    const [backup] = await disk.listBackups('files')
    async function damageAndRestore(): Promise<void> {
      inTask(2, 'echo damaged >home/photo; rm config; touch extra')
      await run({
        kind: 'backup.restore',
        destination: 'disk',
        copy: backup?.path ?? '',
        name: 'files',
        into: { kind: 'inPlace' },
      })
      expect(describeFiles(3)).toBe(files)
    }
    await damageAndRestore()

    changeOldAddress('del')
    const relocate = await findRemedy()
    expect((await lab.runToEnd(backUp, VM_TIMEOUT_MS)).detail).toContain(OLD_SERVER)
    await run({
      ...relocate,
      volumes: relocate.volumes.map((each) => ({ ...each, location: `${nfsServer}:/cloud` })),
    })
    await expectOneShare('moved')
    expect(serviceVerbs(await planSavedFile(lab, 'cloud'))).toEqual(['leave'])

    inVm('sh', '-ec', 'cd /srv/nfs; cp -a cloud copy; mv cloud old; mv copy cloud; rm -r old')
    await run(await findRemedy())
    await expectOneShare('remounted')
    expect(describeFiles(3)).toBe(files)

    // The backup was made at the old address.
    await damageAndRestore()
    await run(backUp)
  })

  it('is exported by the form’s commands', async () => {
    // A new server has no exports. The root export would change the paths of NFS 4.
    inVm('sh', '-ec', 'mv /etc/exports /etc/exports.saved; touch /etc/exports; exportfs -ra')
    onTestFinished(() => {
      inVm(
        'sh',
        '-ec',
        `mv /etc/exports.saved /etc/exports; rm -rf /etc/exports.d; exportfs -ra; rm -r ${DEFAULT_EXPORT_PATH}`,
      )
    })
    const { commands } = buildExportCommands('', await clientOf(lab).nodes.list(cluster()))
    inVm('bash', '-ec', commands.join('\n'))

    await testShare(nfsServer, DEFAULT_EXPORT_PATH)
    for (const list of [inVm('exportfs'), inVm('ufw', 'show', 'added')])
      expect(list.match(/10\.77\.\S+|<world>/g)?.sort()).toEqual(NODES.map(nodeAddress))
  })
})
