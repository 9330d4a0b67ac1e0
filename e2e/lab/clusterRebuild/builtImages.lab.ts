// Duplicates and rebuilds a project whose image is in no registry, and requests its page from outside.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const stack = 'notes'
const destination = 'disk'
const BASE = 'registry.lab:5000/web:1.0'
/** The lab's kernel may lack IPVS, so the page is published in host mode. */
const files = {
  'compose.yaml': `services:
  migrate:
    build: .
    command: [sh, -c, 'echo migrated >> /www/data/log.txt']
    volumes: [data:/www/data]
    deploy: { endpoint_mode: dnsrr }
  web:
    build: .
    depends_on: { migrate: { condition: service_completed_successfully } }
    stop_grace_period: 0s
    ports: [{ target: 80, published: 8080, mode: host }]
    volumes: [data:/www/data]
    deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }
volumes: { data: {} }
`,
  Dockerfile: `FROM ${BASE}\nCOPY page.txt /www/page.txt\n`,
  'page.txt': 'built',
}

describe.skipIf(!canStartLab)('a stack with a built image', { timeout: 400_000 }, () => {
  const path = mkdtempSync(join(tmpdir(), 'swarmdeck-built-'))
  let lab: FreshLab
  let app: LabApp
  const docker = async (node: string, line: string) =>
    (await lab.exec(node, 'sh', '-ec', `docker ${line}`)).trim()

  /** Returns the page from the image, and the migration's log from the volume. */
  async function visit(name: string): Promise<string> {
    const task = `$(docker service ps -q -f desired-state=running ${name}_web)`
    const node = await docker('node1', `service ps -f desired-state=running --format {{.Node}} ${name}_web`)
    const port = await docker(
      'node1',
      `inspect -f '{{(index .Status.PortStatus.Ports 0).PublishedPort}}' ${task}`,
    )
    const read = async (file: string) => (await fetch(`http://${lab.address(node)}:${port}/${file}`)).text()
    return `${node} ${await read('page.txt')} ${await read('data/log.txt')}`.replaceAll('\n', ' ').trim()
  }
  async function connect(): Promise<void> {
    const key = readFileSync(join(lab.folder, 'node2/host_key.pub'), 'utf8').split(' ', 2).join(' ')
    app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [{ host: lab.address('node2'), port: 22, key }],
    )
    const place = { kind: 'folder', path } as const
    await clientOf(app).backups.saveDestination({
      name: destination,
      place,
      passphrase: 'correct horse battery',
      isNew: true,
    })
  }
  async function up(): Promise<string> {
    const { code, out, err } = await createProjectFolder(stack, files, labTerminal(lab, [1, 2])).run('up')
    expect(code, out + err).toBe(0)
    return out + err
  }
  /** Wipes both nodes, and restores the data on node2, which has the other image store. */
  async function rebuild(copy: string) {
    await app.close()
    await lab.lab('reset')
    for (const node of ['node1', 'node2']) await docker(node, 'system prune -af')
    await lab.lab('swarm')
    // The lab cannot pull the helper image that loads a volume.
    await docker('node2', `pull -q ${BASE} && docker tag ${BASE} busybox:stable`)
    await connect()
    const scope = { kind: 'cluster', destination, copy } as const
    return app.runToEnd({ kind: 'cluster.rebuild', scope, nodes: { node1: 'node2', node2: 'node2' } })
  }
  const backups = new Map<boolean, string>()

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, more: { node2: 'sid-overlay2' }, managers: 1 })
    await connect()
  }, 600_000)
  afterAll(async () => {
    await app?.close()
    await lab?.down()
    rmSync(path, { recursive: true })
  })

  test('is backed up with and without its image', async () => {
    await docker('node1', 'node update --availability pause node2')
    await up()
    await docker('node1', 'node update --availability active node2')
    expect(await visit(stack)).toBe('node1 built migrated')
    for (const images of [true, false]) {
      await runToSuccess(app, { kind: 'backup.create', sources: [], destination, images })
      const [newest] = await clientOf(app).backups.definitions({ connectionId: app.connectionId })
      backups.set(images, newest?.path ?? '')
    }
  })

  test('is duplicated to a node that lacks the image, and runs its own migration first', async () => {
    const { stacks } = clientOf(app)
    const { connectionId } = app
    const { source } = await stacks.export({
      connectionId,
      stack,
      copy: { name: 'copy', isOtherCluster: false },
    })
    const moved = source.files.map((file) => ({ ...file, text: file.text.replaceAll('node1', 'node2') }))
    const { id } = await stacks.plan({ connectionId, stack: 'copy', source: { ...source, files: moved } })
    await runToSuccess(app, { kind: 'stack.deploy', stack: 'copy', plan: id })
    expect(await visit('copy')).toBe('node2 built migrated')
  })

  test('is rebuilt from a backup, and then needs no build', async () => {
    const operation = await rebuild(backups.get(true) ?? '')
    expect(operation.state, formatOperation(operation)).toBe('converged')
    expect(await visit(stack)).toBe('node2 built migrated')
    await expectSettled(app)
    expect(await up()).not.toContain('Built')
    expect(await visit(stack)).toBe('node2 built migrated migrated')
  })

  test('gets its data back without the image, and runs after the next build', async () => {
    const operation = await rebuild(backups.get(false) ?? '')
    expect(operation.error?.message, formatOperation(operation)).toContain(
      'is on no node, and not in the backup',
    )
    const output = await up()
    expect(await visit(stack), formatOperation(operation) + output).toBe('node2 built migrated migrated')
  })
})
