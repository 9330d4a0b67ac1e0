// Moves services with host folders between two real nodes.
import { execFileSync } from 'node:child_process'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { killDuringStep } from '#testing/lab/killDuringStep.ts'
import { formatOperation } from '#testing/lab/labApp.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const START_STEP = 4
const bind = (source: string, target: string, flags = '') =>
  `--mount type=bind,source=${source},target=${target}${flags}`

describe.skipIf(!canStartLab)('moving host paths, on the lab', { timeout: 900_000 }, () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connection = ''
  const sh = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()
  const checksums = (node: string, path: string) =>
    sh(
      node,
      `cd ${path}; { find . -exec stat -c '%N %f %u:%g' {} +; find . -type f -exec md5sum {} +; } | sort`,
    )
  const inTask = (node: string, service: string, command: string) =>
    sh(node, `docker exec $(docker ps -q --filter name=^${service}.1) ${command}`)
  const expectOutput = (node: string, service: string, command: string, output: string) =>
    eventually(async () => expect(await inTask(node, service, command)).toBe(output))
  const moveOf = (service: string, node: string) => ({ kind: 'service.move', service, node }) as const
  const preview = async (service: string, node: string) =>
    JSON.stringify(await swarmdeck.preview(connection, moveOf(service, node)))

  async function create(
    name: string,
    mounts: readonly string[],
    script = ':',
    node = 'node1',
  ): Promise<void> {
    const flags = `--constraint node.hostname==${node} ${mounts.join(' ')} --update-monitor 1s --restart-delay 100ms --stop-grace-period 2s --no-healthcheck -e NODE={{.Node.Hostname}}`
    const command = ['sh', '-c', `${script}; sleep 100000 & wait`]
    await lab.exec(
      'node1',
      'docker',
      'service',
      'create',
      '--name',
      name,
      ...flags.split(' '),
      IMAGE,
      ...command,
    )
  }
  async function move(service: string, node: string, state = 'converged') {
    const operation = await swarmdeck.runToEnd(connection, moveOf(service, node), 600_000)
    expect(operation.state, formatOperation(operation)).toBe(state)
    for (const each of ['node1', 'node2'])
      await eventually(async () =>
        expect(
          await sh(
            each,
            `docker ps -aq --filter name=swarmdeck-move; find /srv -name '.swarmdeck-restoring-*'`,
          ),
        ).toBe(''),
      )
    return operation
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
  })
  afterEach(() => sh('node1', 'docker service ls -q | xargs -r docker service rm'))
  afterAll(async () => {
    await swarmdeck.close()
    await lab.down()
    removeFolder(folder)
  })

  it(
    'creates a missing folder, and sets the stale folder aside when moving back',
    { tags: 'data' },
    async () => {
      await sh(
        'node1',
        `mkdir -p /srv/shop/data/uploads /srv/outside; echo secret >/srv/outside/file; cd /srv/shop/data
      head -c 6000000 /dev/urandom >uploads/large; echo 1 >.hidden; ln -s /srv/outside link; chown -hR 999:998 .; chmod 2750 .`,
      )
      await create('shop', [bind('/srv/shop/data', '/data')], `trap 'echo $NODE >>/data/stops; exit' TERM`)
      await move('shop', 'node2')
      const first = await checksums('node1', '/srv/shop/data')
      expect(await checksums('node2', '/srv/shop/data')).toBe(first)
      expect(await sh('node2', 'ls -A /srv /srv/shop')).not.toMatch(/outside|swarmdeck/)

      await inTask('node2', 'shop', 'busybox rm /data/.hidden')
      expect(await preview('shop', 'node1')).toContain('node1 has in /srv/shop/data will be set aside')
      const { detail } = await move('shop', 'node1')
      expect(await checksums('node1', '/srv/shop/data')).toBe(await checksums('node2', '/srv/shop/data'))
      await expectOutput('node1', 'shop', 'cat /data/stops', 'node1\nnode2')
      const [setAside = ''] = /\/srv\/shop\/\.swarmdeck-before-[\d-]+data/.exec(detail) ?? []
      const withoutRoot = (text: string) => text.replace(/^'\.' .*\n/m, '')
      expect(withoutRoot(await checksums('node1', setAside))).toBe(withoutRoot(first))
    },
  )

  it('handles files, bound volumes, nested, read-only, disposable and shared paths', async () => {
    await sh(
      'node1',
      `mkdir -p /srv/mix; cd /srv/mix; mkdir -p app/public app/nas media cache; chown 7:8 cache; chmod 710 cache
      for file in app/public/page app/nas/file media/film cache/entry state lacking own; do echo one >$file; done
      chown 5:6 state; chmod 640 state; docker volume create -o type=none -o o=bind -o device=/srv/mix/media media`,
    )
    await sh(
      'node2',
      'mkdir -p /srv/mix/app/nas; cd /srv/mix; for file in app/nas/file state own; do echo two >$file; done',
    )
    await create('app', [
      bind('/srv/mix/app', '/app'),
      bind('/srv/mix/app/nas', '/nas'),
      bind('/srv/mix/state', '/state'),
      bind('/srv/mix/cache', '/cache'),
      bind('/srv/mix/lacking', '/lacking', ',readonly'),
      bind('/srv/mix/own', '/own', ',readonly'),
      bind('/var/log', '/logs'),
      '--mount source=media,target=/media --label swarmdeck.data.disposable=/cache --label swarmdeck.data.shared=/nas',
    ])
    await create('proxy', [bind('/srv/mix/app/public', '/public', ',readonly')])
    await create('reader', [bind('/srv/mix/lacking', '/lacking', ',readonly')])
    await move('app', 'node2')
    await expectOutput(
      'node2',
      'app',
      'cat /state /media/film /lacking /own /nas/file',
      'one\none\none\ntwo\ntwo',
    )
    await expectOutput('node2', 'proxy', 'cat /public/page', 'one')
    await expectOutput('node1', 'reader', 'cat /lacking', 'one')
    expect(
      await sh(
        'node2',
        `cd /srv/mix; stat -c '%u:%g %a' state cache; ls -A cache; cat .swarmdeck-before-*/state`,
      ),
    ).toBe('5:6 640\n7:8 710\ntwo')
    expect(await checksums('node2', '/srv/mix/media')).toBe(await checksums('node1', '/srv/mix/media'))
  })

  it('refuses a folder or volume that is used on the target node', async () => {
    for (const node of ['node1', 'node2'])
      await sh(node, `mkdir -p /srv/busy/sub; echo ${node} >/srv/busy/file`)
    await create('busy', [bind('/srv/busy', '/data'), '--mount source=busy,target=/volume'])
    for (const [source, data] of [
      ['/srv/busy/sub', '/srv/busy'],
      ['busy', 'busy'],
    ]) {
      await sh('node2', `docker create --name other -v ${source}:/data ${IMAGE}`)
      await expect(preview('busy', 'node2')).rejects.toThrow(`The container other uses ${data} on node2`)
      await sh('node2', 'docker rm other')
    }
    await create('neighbor', [bind('/srv/busy', '/data', ',readonly')], ':', 'node2')
    await expect(preview('busy', 'node2')).rejects.toThrow('The service neighbor uses /srv/busy on node2')
  })

  it('deletes nothing if the service does not start on the target node', async () => {
    for (const node of ['node1', 'node2'])
      await sh(node, `mkdir -p /srv/fails; echo ${node} >/srv/fails/file`)
    await create('fails', [bind('/srv/fails', '/data')], '[ $NODE = node1 ] || exit 1')
    const { error } = await move('fails', 'node2', 'failed')
    await expectOutput('node1', 'fails', 'cat /data/file', 'node1')
    const [setAside = ''] = /\/srv\/\.swarmdeck-before-[\d-]+fails/.exec(error?.message ?? '') ?? []
    expect(await sh('node2', `cat ${setAside}/file`)).toBe('node2')
  })

  it('keeps all data after a crash between the swaps of two folders', async () => {
    const folders = ['/srv/crash/a', '/srv/crash/b']
    for (const node of ['node1', 'node2'])
      for (const path of folders) await sh(node, `mkdir -p ${path}; echo ${node} >${path}/file`)
    await create('crash', [bind('/srv/crash/a', '/a'), bind('/srv/crash/b', '/b')])
    await swarmdeck.close()
    await killDuringStep(lab, folder, moveOf('crash', 'node2'), START_STEP, () =>
      sh('node2', 'until ls -A /srv/crash | grep -q before; do sleep 0.05; done'),
    )
    swarmdeck = await startLabInstance(lab, folder)
    await swarmdeck.app.handlers.services.list({ connectionId: connection }, swarmdeck.context)
    await expectOutput('node1', 'crash', 'cat /a/file /b/file', 'node1\nnode1')
    await eventually(async () =>
      expect(await sh('node2', 'cd /srv/crash; cat .swarmdeck-*/file b/file; ls -A | wc -l')).toBe(
        'node2\nnode2\n3',
      ),
    )
  })

  it('replaces nothing if both nodes see the same folder', async () => {
    // The hosts share one kernel, so they can mount the same disk.
    const script =
      'PATH=$PATH:/usr/sbin:/sbin; truncate -s 16M same.img; mkfs.ext4 -q same.img; losetup -f --show same.img'
    const disk = execFileSync('sh', ['-ec', script], { cwd: folder, encoding: 'utf8' }).trim()
    try {
      for (const node of ['node1', 'node2']) await sh(node, `mkdir -p /srv/same; mount ${disk} /srv/same`)
    } finally {
      execFileSync('/sbin/losetup', ['-d', disk])
    }
    await sh('node1', 'echo one >/srv/same/file')
    const list = () => sh('node2', 'ls -Ai /srv/same')
    const before = await list()
    expect(before).toContain('file')
    await create('same', [bind('/srv/same', '/data')])
    expect((await move('same', 'node2')).detail).toContain('/srv/same was not copied')
    await expectOutput('node2', 'same', 'cat /data/file', 'one')
    expect(await list()).toBe(before)
  })
})
