// Rebuilds a cluster that keeps its data in host folders on fewer, empty servers, with only S3 and the passphrase.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { hasS3Server } from '#testing/backups/s3Fixture.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { deployByCli, removeStack } from '#testing/lab/labStack.ts'

const TIMEOUT_MS = 600_000
const destination = 's3'
const WEB = 'image: registry.lab:5000/web:1.0\n    stop_grace_period: 1s'
const stackFile = `services:
  db:
    image: registry.lab:5000/postgres:15
    user: '40:41'
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: secret }
    volumes: ['/srv/shop/db:/var/lib/postgresql/data']
    deploy: { placement: { constraints: [node.hostname==node2] } }
  admin:
    ${WEB}
    volumes: ['/srv/shop:/shop', '/srv/shop/films:/films']
    deploy: { placement: { constraints: [node.hostname==node2] } }
  web:
    ${WEB}
    volumes: ['media:/media', 'uploads:/uploads', '/srv/cache:/cache', '/var/log/shop:/logs']
    deploy: { placement: { constraints: [node.hostname==node3] } }
  proxy:
    ${WEB}
    volumes: ['/etc/shop/proxy.conf:/proxy.conf:ro']
    deploy: { mode: global }
  worker:
    ${WEB}
    volumes: ['/etc/shop/worker.conf:/worker.conf:ro']
volumes:
  uploads: {}
  media: { driver_opts: { type: none, o: bind, device: /srv/media } }
`

const onNode = (node: number, script: string): string =>
  labScript('exec', `node${node}`, 'sh', '-ec', script).trim()
function inTask(service: string, script: string): string {
  for (const node of [1, 2, 3]) {
    const id = tryOn(
      node,
      'docker',
      'ps',
      '-qf',
      `label=com.docker.swarm.service.name=shop_${service}`,
    ).trim()
    if (id !== '') return dockerOn(node, 'exec', id, 'sh', '-ec', script)
  }
  throw new Error(`${service} is not running`)
}
const postgres = (query: string): string =>
  inTask('db', `PGPASSWORD=secret psql -wh "$(hostname)" -U shop -Atc '${query}'`)
const listFiles = (paths: string): string =>
  `find ${paths} | sort | xargs stat -c '%n %u:%g %a'; find ${paths} -type f | sort | xargs sha256sum`
const readData = () => ({
  rows: postgres('SELECT count(*), md5(string_agg(name, $$,$$ ORDER BY id)) FROM items'),
  admin: inTask('admin', `stat -c '%n %u:%g %a' /shop /shop/db; ${listFiles('/shop/docs /films')}`),
  web: inTask('web', `stat -c '%n %u:%g %a' /cache /logs; ${listFiles('/media /uploads')}`),
  proxy: inTask('proxy', listFiles('/proxy.conf')),
  worker: inTask('worker', listFiles('/worker.conf')),
})

describe.skipIf(!hasLab || !hasS3Server)('rebuilding host folders', { timeout: 2 * TIMEOUT_MS }, () => {
  let lab: LabApp
  let storage: LabDestination
  let original: ReturnType<typeof readData>
  const client = () => localClient(contract, lab.app.handlers, lab.context.caller)

  async function succeed(action: ActionInput) {
    const operation = await lab.runToEnd(action, TIMEOUT_MS)
    expect(operation.state, `${operation.detail}\n${formatOperation(operation)}`).toBe('converged')
    return operation
  }
  async function startSwarmdeck(): Promise<void> {
    lab = await labApp()
    await storage.addTo(lab)
  }
  const backUp = () => succeed({ kind: 'backup.create', sources: [], destination, exclude: ['/srv/cache'] })
  async function findNewestDefinition() {
    const [newest] = await client().backups.definitions({ connectionId: lab.connectionId })
    return { destination, copy: newest?.path ?? '' }
  }
  function expectRestored(): void {
    expect(dockerOn(1, 'service', 'ls', '--format', '{{.Name}} {{.Replicas}}').split('\n')).toEqual([
      'shop_admin 1/1',
      'shop_db 1/1',
      'shop_proxy 2/2',
      'shop_web 1/1',
      'shop_worker 1/1',
    ])
    expect(readData()).toEqual(original)
  }

  beforeAll(async () => {
    labScript('databases')
    storage = await openDestination(destination, { full: 's3' })
    for (const node of [1, 2, 3])
      onNode(
        node,
        'mkdir /etc/shop; cd /etc/shop; echo proxy >proxy.conf; echo worker >worker.conf; chown 33:34 *; chmod 640 *',
      )
    onNode(
      2,
      'install -d -o 40 -g 41 -m 755 /srv/shop /srv/shop/db /srv/shop/docs; echo terms >/srv/shop/docs/terms',
    )
    onNode(
      2,
      'install -d -o 42 -m 750 /mnt/disk2/films; echo film >/mnt/disk2/films/film; ln -s /mnt/disk2/films /srv/shop/films',
    )
    onNode(3, 'install -d -o 33 -g 35 -m 2750 /srv/media /srv/cache /var/log/shop; touch /srv/cache/page')
    deployByCli('shop', { 'stack.yml': stackFile })
    await eventually(() => {
      postgres(
        'CREATE TABLE IF NOT EXISTS items AS SELECT id, md5(id::text) AS name FROM generate_series(1, 20000) AS id',
      )
      inTask(
        'web',
        'for file in /media/film /uploads/photo; do head -c 500000 /dev/urandom >$file; chown 36:37 $file; chmod 604 $file; done',
      )
      original = readData()
      expect(dockerOn(1, 'service', 'ls', '-f', 'name=shop_proxy', '--format', '{{.Replicas}}')).toBe('3/3')
    }, TIMEOUT_MS)
    await startSwarmdeck()
    await backUp()
    await lab.close()

    labScript('reset')
    for (const node of [1, 2, 3])
      onNode(node, 'rm -rf /etc/shop /srv/shop /srv/media /srv/cache /var/log/shop /mnt/disk2')
    labScript('swarm')
    dockerOn(3, 'swarm', 'leave')
    dockerOn(1, 'node', 'rm', '--force', 'node3')
    await startSwarmdeck()
  }, 2 * TIMEOUT_MS)
  afterAll(async () => {
    await lab?.close()
    await storage?.close()
  })

  it('restores every service with its data on fewer, empty servers', { tags: 'data' }, async () => {
    const source = await findNewestDefinition()
    const test = await succeed({ kind: 'backup.testDefinition', destination, path: source.copy, name: 'lab' })
    expect(test.detail).toMatch(/can be rebuilt from this backup$/)
    const action = { kind: 'cluster.rebuild', scope: { kind: 'cluster', ...source } } as const
    const { consequences } = await lab.preview(action)
    expect
      .soft(consequences.filter(({ tone }) => tone === 'bad' || tone === 'warn'))
      .toMatchObject([{ text: 'Stack files outside Swarmdeck will not be updated: shop.' }])
    await succeed(action)

    expectRestored()
    expect(inTask('web', 'ls /cache')).toBe('')
    expect([1, 2].map((node) => onNode(node, 'cat /etc/shop/*'))).toEqual(['proxy\nworker', 'proxy\nworker'])
    expect(onNode(2, 'ls -A /srv/shop; sha256sum /srv/media/film')).toMatch(/^db\ndocs\nfilms\n\w{64} /)
    expect(onNode(2, 'readlink /srv/shop/films; cat /mnt/disk2/films/film')).toBe('/mnt/disk2/films\nfilm')
  })

  it('prefers a full backup, leaves a folder in use alone, and sets content aside only once', async () => {
    const media = { kind: 'volume', volume: 'shop_media', node: 'node2' } as const
    await succeed({ kind: 'backup.create', sources: [media], destination })
    inTask('web', 'rm /media/film')
    await backUp()
    await removeStack('shop')
    await eventually(() => void dockerOn(2, 'volume', 'rm', 'shop_uploads'), TIMEOUT_MS)
    await eventually(
      () => expect([1, 2].map((node) => dockerOn(node, 'ps', '-q'))).toEqual(['', '']),
      TIMEOUT_MS,
    )
    onNode(2, 'echo newer >/srv/media/note')
    const scope = { kind: 'stack', stack: 'shop', ...(await findNewestDefinition()) } as const
    const action = { kind: 'cluster.rebuild', scope } as const

    dockerOn(2, 'run', '-d', '--name', 'reader', '-v', '/srv/shop/docs:/docs', 'registry.lab:5000/web:1.0')
    expect
      .soft((await lab.preview(action)).dataRisks?.map(({ text }) => text))
      .toEqual([
        '/srv/shop on node2 is in use by reader, so its backup will not be restored.',
        expect.stringContaining('shop_media dropped in size'),
      ])
    dockerOn(2, 'rm', '-f', 'reader')
    await expect(lab.run(action)).rejects.toMatchObject({ code: 'data.atRisk' })
    expect((await lab.preview(action)).consequences.map(({ text }) => text)).toContainEqual(
      expect.stringMatching(/^Existing content will be set aside: .*\/srv\/media on node2/),
    )

    const first = await lab.run({ ...action, acceptDataLoss: true })
    await lab.until(
      first,
      ({ state, steps }) =>
        state !== 'running' ||
        steps.some((step) => step.title.startsWith('Restore shop_db') && step.state === 'done'),
      TIMEOUT_MS,
    )
    const stopped = await lab.stop(first)
    expect(stopped.state, formatOperation(stopped)).toBe('stopped')
    const resumed = await succeed({ ...action, acceptDataLoss: true })
    expect(formatOperation(resumed)).toContain('Restore shop_db on node2: Restored by an earlier run')

    expectRestored()
    expect(onNode(2, 'cd /srv; ls -d .swarmdeck-* shop/.swarmdeck-* | sed "s/before-[-0-9]*//" | sort')).toBe(
      '.swarmdeck-media\n.swarmdeck-shop\nshop/.swarmdeck-db',
    )
    expect(onNode(2, 'cat /srv/.swarmdeck-before-*-media/note')).toBe('newer')
  })
})
