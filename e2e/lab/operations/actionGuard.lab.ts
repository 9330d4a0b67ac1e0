// Tests on a real swarm that no action moves a service away from its local volume without confirmation.
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { type ActionInput } from '#shared/actions/index.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { removeStack } from '#testing/lab/labStack.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

const image = 'registry.lab:5000/web:1.0'
const DATA = { tags: ['data'] }
const atRisk = { code: 'data.atRisk' }

describe.skipIf(!hasLab)('a service with a local volume', () => {
  let lab: LabApp
  const services: string[] = []

  const inspect = (name: string, format: string): string =>
    dockerOn(1, 'service', 'inspect', '--format', format, name)
  const imageOf = (name: string): string => inspect(name, '{{.Spec.TaskTemplate.ContainerSpec.Image}}')
  const constraintsOf = (name: string): string =>
    inspect(name, '{{range .Spec.TaskTemplate.Placement.Constraints}}{{.}} {{end}}')
  const runningOn = (name: string): string =>
    dockerOn(
      1,
      'service',
      'ps',
      '--filter',
      'desired-state=running',
      '--format',
      '{{.Node}} {{.CurrentState}}',
      name,
    )
  const expectOn = (name: string, node: RegExp): Promise<unknown> =>
    eventually(() => expect(runningOn(name)).toMatch(new RegExp(`^${node.source} Running[^\n]*$`)), 90_000)
  const inContainer = (name: string, script: string): string => {
    const id = dockerOn(2, 'ps', '-q', '--filter', `label=com.docker.swarm.service.name=${name}`)
    return dockerOn(2, 'exec', id, 'sh', '-c', script)
  }
  const converge = async (input: ActionInput): Promise<void> => {
    const ended = await lab.runToEnd(input)
    expect(ended.state, formatOperation(ended)).toBe('converged')
  }
  const waitUntilListed = (
    name: string,
    check: (constraints: readonly string[]) => void = () => {},
  ): Promise<unknown> =>
    eventually(async () => {
      const listed = await lab.app.handlers.services.list({ connectionId: lab.connectionId }, lab.context)
      const service = listed.find((each) => each.name === name)
      expect(service?.running).toBe(1)
      check(service?.constraints ?? [])
    })
  const create = (name: string, ...flags: string[]): string =>
    dockerOn(
      1,
      'service',
      'create',
      '-d',
      '--name',
      name,
      '--stop-grace-period',
      '100ms',
      '--update-monitor',
      '1s',
      '--restart-delay',
      '1s',
      '--constraint',
      'node.hostname==node2',
      ...flags,
      image,
    )

  /**
   * Creates a service on node2 with data in its volume and no constraint, so Swarm could reschedule it
   * elsewhere.
   */
  async function createUnpinned(name: string, mount = `type=volume,source=${name}`): Promise<void> {
    services.push(name)
    create(name, '--mount', `${mount},target=/data`)
    await expectOn(name, /node2/)
    inContainer(name, 'echo kept > /data/row')
    dockerOn(1, 'service', 'update', '-d', '--constraint-rm', 'node.hostname==node2', name)
    await waitUntilListed(name, (constraints) => expect(constraints).toEqual([]))
  }
  function expectWithData(name: string): void {
    expect(inContainer(name, 'cat /data/row')).toBe('kept')
    expect(constraintsOf(name)).toBe('')
  }

  async function plan(stack: string, volume: string, tag = image, constraint = 'node.hostname==node2') {
    const text = `services:
  app:
    image: ${tag}
    stop_grace_period: 100ms
    volumes: ['${volume}:/data']
    deploy: { placement: { constraints: [${constraint}] }, update_config: { monitor: ${tag.includes('crash') ? 10 : 1}s } }
volumes: { ${volume}: {} }
`
    const files = [{ path: 'stack.yml', text, encoding: 'utf8' as const }]
    const source = { files, compose: ['stack.yml'], env: {}, readsDotEnv: false, profiles: [] }
    const request = {
      connectionId: lab.connectionId,
      stack,
      source,
      prune: false,
      resolveImage: 'always' as const,
    }
    return lab.app.handlers.stacks.plan(request, lab.context)
  }

  beforeAll(async () => {
    lab = await labApp()
    create('guard-ballast', '--replicas', '3')
  })
  afterEach(() => {
    dockerOn(1, 'node', 'update', '--availability', 'active', 'node2')
    for (const name of services.splice(0)) tryOn(1, 'docker', 'service', 'rm', name)
  })
  afterAll(async () => {
    await lab.close()
    tryOn(1, 'docker', 'service', 'rm', 'guard-ballast')
    await removeStack('guard')
    await eventually(() => {
      for (const node of [1, 2, 3]) {
        const leftovers = dockerOn(node, 'volume', 'ls', '-q', '--filter', 'name=guard')
          .split('\n')
          .filter(Boolean)
        if (leftovers.length > 0) dockerOn(node, 'volume', 'rm', ...leftovers)
      }
    }, 60_000)
  })

  it('stays on its node through a restart, and through a stop and a start', DATA, async () => {
    const service = 'guard-restart'
    await createUnpinned(service)
    await converge({ kind: 'service.restart', service })
    expectWithData(service)

    // The task must not be scheduled on another node that has a stale volume with the same name.
    dockerOn(3, 'volume', 'create', service)
    await converge({ kind: 'service.scale', service, replicas: 0 })
    await converge({ kind: 'service.scale', service, replicas: 1 })
    expectWithData(service)
    // There is still only one task, so removing the temporary constraint did not restart the service.
    expect(dockerOn(1, 'service', 'ps', '-q', service).split('\n')).toHaveLength(1)
  })

  it('comes back on its node after a backup that stops it', DATA, async () => {
    const service = 'guard-backup'
    await createUnpinned(service)
    const place = { kind: 'folder', path: mkdtempSync(join(lab.app.home, 'backups-')) } as const
    await lab.app.handlers.backups.saveDestination({ name: 'folder', place, isNew: true }, lab.context)
    const sources = [{ kind: 'volume', volume: service, node: 'node2' } as const]
    const before = dockerOn(1, 'service', 'ps', '-q', service)
    await converge({ kind: 'backup.create', sources, destination: 'folder', meanwhile: 'stop' })
    expect(dockerOn(1, 'service', 'ps', '-q', service)).not.toBe(before)
    expectWithData(service)
  })

  it('comes back on its node after a migration that stops it', async () => {
    const service = 'guard-stop'
    await createUnpinned(service)
    const name = 'guard-stop-2'
    await converge({
      kind: 'volume.migrate',
      volume: service,
      name,
      options: {},
      copy: true,
      stopFirst: true,
      image,
    })
    expectWithData(service)
  })

  it('keeps its node when one task is replaced', async () => {
    const service = 'guard-task'
    await createUnpinned(service)
    await converge({ kind: 'task.replace', service, task: `${service}.1` })
    expectWithData(service)
  })

  it('is not drained away from its data without confirmation', DATA, async () => {
    const service = 'guard-drain'
    await createUnpinned(service)
    const drain = { kind: 'node.drain', node: 'node2' } as const
    expect((await lab.preview(drain)).dataRisks).toContainEqual(expect.objectContaining({ service }))
    await expect(lab.run(drain)).rejects.toMatchObject(atRisk)
    await expect(
      lab.run({ kind: 'node.availability', node: 'node2', availability: 'drain' }),
    ).rejects.toMatchObject(atRisk)
    expectWithData(service)
    await converge({ ...drain, acceptDataLoss: true })
    await expectOn(service, /node[13]/)
  })

  it('stays with its host folder through an update, and is not drained away from it', DATA, async () => {
    const service = 'guard-folder'
    for (const node of [1, 2, 3]) tryOn(node, 'mkdir', '-p', '/srv/guard')
    await createUnpinned(service, 'type=bind,source=/srv/guard')
    const update = { kind: 'service.image', service, image: 'registry.lab:5000/web:2.0' } as const
    expect((await lab.preview(update)).consequences).toContainEqual(
      expect.objectContaining({ text: `${service} will start on node2, where its data is stored.` }),
    )
    await converge(update)
    expectWithData(service)
    await expect(lab.run({ kind: 'node.drain', node: 'node2' })).rejects.toMatchObject({
      ...atRisk,
      message: expect.stringContaining('/srv/guard on node2'),
    })
    expectWithData(service)
  })

  it('switches to a different volume in a deploy or rollback only after confirmation', DATA, async () => {
    const stack = 'guard'
    await converge({ kind: 'stack.deploy', stack, plan: (await plan(stack, 'one')).id })
    inContainer('guard_app', 'echo kept > /data/row')
    const { id, dataRisks } = await plan(stack, 'two')
    expect(dataRisks).toMatchObject([{ service: 'guard_app', volumes: ['guard_one'] }])
    await expect(lab.run({ kind: 'stack.deploy', stack, plan: id })).rejects.toMatchObject(atRisk)
    expect(inContainer('guard_app', 'cat /data/row')).toBe('kept')
    await converge({ kind: 'stack.deploy', stack, plan: id, acceptDataLoss: true })
    await expect(lab.run({ kind: 'service.rollback', service: 'guard_app' })).rejects.toMatchObject(atRisk)
  })

  it('stays on its node through an image update and a rollback', DATA, async () => {
    const service = 'guard-update'
    await createUnpinned(service)
    const original = imageOf(service)
    await converge({ kind: 'service.image', service, image: 'registry.lab:5000/web:2.0' })
    expectWithData(service)
    await converge({ kind: 'service.rollback', service })
    expect(imageOf(service)).toBe(original)
    expectWithData(service)
  })

  it('stays on its node if Docker rolls an update back', async () => {
    const service = 'guard-crash'
    await createUnpinned(service)
    const original = imageOf(service)
    dockerOn(
      1,
      'service',
      'update',
      '-d',
      '--update-failure-action=rollback',
      '--update-monitor=10s',
      service,
    )
    const crash = await lab.runToEnd({ kind: 'service.image', service, image: 'registry.lab:5000/crash:1.0' })
    expect([crash.state, imageOf(service)], formatOperation(crash)).toEqual(['rolledBack', original])
    expect(new Set(dockerOn(1, 'service', 'ps', '--format', '{{.Node}}', service).split('\n'))).toEqual(
      new Set(['node2']),
    )
    await eventually(() => expectWithData(service), 60_000)
  })

  it('stays on its node through failed and successful stack deploys', { timeout: 300_000 }, async () => {
    const stack = 'guard-free'
    await converge({ kind: 'stack.deploy', stack, plan: (await plan(stack, 'one')).id })
    services.push(`${stack}_app`)
    inContainer(`${stack}_app`, 'echo kept > /data/row')
    const planUpdate = () => plan(stack, 'one', 'registry.lab:5000/web:2.0', '')
    // A failed deploy and its retry must not let the crashing tasks move to another node.
    for (const isRetry of [false, true]) {
      const { id, items } = await plan(stack, 'one', 'registry.lab:5000/crash:1.0', '')
      expect(items.every(({ fields }) => fields.length === 0)).toBe(isRetry)
      expect((await lab.runToEnd({ kind: 'stack.deploy', stack, plan: id })).state).not.toBe('converged')
      expect(constraintsOf(`${stack}_app`)).toContain('node.id==')
    }
    await converge({ kind: 'stack.deploy', stack, plan: (await planUpdate()).id })
    expectWithData(`${stack}_app`)
    const { items, findings } = await planUpdate()
    expect(items.filter(({ verb }) => verb !== 'leave')).toEqual([])
    expect(findings.map(({ code }) => code)).not.toContain('plan.drift')
    await removeStack(stack)
  })

  it('is not updated to a missing tag, unless its node has that image', async () => {
    const service = 'guard-tag'
    await createUnpinned(service)
    const update = { kind: 'service.image', service, image: 'registry.lab:5000/web:local' } as const
    expect((await lab.preview(update)).outageRisks).toMatchObject([{ service }])
    await expect(lab.run(update)).rejects.toMatchObject({ code: 'image.unresolved' })
    expectWithData(service)
    dockerOn(2, 'tag', imageOf(service), update.image)
    await converge(update)
    expectWithData(service)
  })

  it(
    'keeps the rows of a PostgreSQL that a restart would erase or corrupt',
    { timeout: 400_000 },
    async () => {
      labScript('databases')
      const sql = (name: string, query: string): string =>
        inContainer(name, `PGPASSWORD=secret psql -h 127.0.0.1 -U postgres -qAt -c '${query}'`)
      const [anonymous, overlapping] = ['guard-anonymous', 'guard-overlapping']
      for (const [name, target] of [
        [anonymous, '/var/lib/postgresql'],
        [overlapping, '/var/lib/postgresql/data'],
      ] as const) {
        services.push(name)
        const flags = `--name ${name} --constraint node.hostname==node2 --update-monitor 1s -e POSTGRES_PASSWORD=secret`
        const mount = `--mount source=${name},target=${target}`
        const order = name === overlapping ? 'start-first' : 'stop-first'
        dockerOn(
          1,
          ...`service create -d ${flags} ${mount} --update-order ${order} registry.lab:5000/postgres:15`.split(
            ' ',
          ),
        )
        await eventually(() => void sql(name, 'CREATE TABLE kept AS SELECT 42 AS value'), 120_000)
        await waitUntilListed(name)
        await expect(lab.run({ kind: 'service.restart', service: name })).rejects.toMatchObject(atRisk)
      }

      const place = { kind: 'folder', path: mkdtempSync(join(lab.app.home, 'backups-')) } as const
      await lab.app.handlers.backups.saveDestination({ name: 'databases', place, isNew: true }, lab.context)
      const sources = [{ kind: 'volume', volume: anonymous, node: 'node2' } as const]
      await converge({ kind: 'backup.create', sources, destination: 'databases', meanwhile: 'stop' })
      await converge({
        kind: 'service.edit',
        service: overlapping,
        changes: [{ field: 'update.order', to: 'stop-first' }],
      })
      await converge({ kind: 'service.restart', service: overlapping })
      for (const name of [anonymous, overlapping])
        await eventually(() => expect(sql(name, 'SELECT value FROM kept')).toBe('42'), 60_000)
    },
  )

  it('waits for its node instead of starting empty, and loses the temporary constraint once it runs', async () => {
    const service = 'guard-wait'
    await createUnpinned(service)
    const name = 'guard-wait-2'
    const started = await lab.run({
      kind: 'volume.migrate',
      volume: service,
      name,
      options: {},
      copy: true,
      stopFirst: true,
      image,
    })
    await lab.until(started, () => inspect(service, '{{.Spec.Mode.Replicated.Replicas}}') === '0')
    dockerOn(1, 'node', 'update', '--availability', 'pause', 'node2')
    await eventually(async () => {
      const node = await lab.app.handlers.nodes.get(
        { connectionId: lab.connectionId, node: 'node2' },
        lab.context,
      )
      expect(node.availability).toBe('pause')
    })
    expect((await lab.stop(started)).state).toBe('failed')
    expect(runningOn(service)).toMatch(/^Pending/)
    dockerOn(1, 'node', 'update', '--availability', 'active', 'node2')
    await eventually(() => expectWithData(service), 60_000)
  })

  it(
    'has its volume deleted only if the removal lists the volume, and never while the service runs',
    DATA,
    async () => {
      const stack = 'guard-gone'
      const volumes = [{ node: 'node2', name: `${stack}_one` }]
      const remaining = (): string => dockerOn(2, 'volume', 'ls', '-q', '--filter', `name=${stack}_`)
      await converge({ kind: 'stack.deploy', stack, plan: (await plan(stack, 'one')).id })
      inContainer(`${stack}_app`, 'echo kept > /data/row')
      const removal = await lab.runToEnd({ kind: 'volume.remove', volumes }).then(
        ({ error }) => error,
        (error: unknown) => error,
      )
      expect(removal).toMatchObject({ code: 'volume.inUse' })
      expect(inContainer(`${stack}_app`, 'cat /data/row')).toBe('kept')

      const second = (await plan(stack, 'two')).id
      await converge({ kind: 'stack.deploy', stack, plan: second, acceptDataLoss: true })
      await converge({ kind: 'stack.remove', stack, volumes: [{ node: 'node2', name: `${stack}_two` }] })
      expect(remaining()).toBe(`${stack}_one`)
      await converge({ kind: 'volume.remove', volumes })
      expect(remaining()).toBe('')
    },
  )
})
