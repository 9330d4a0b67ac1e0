// Deploys stacks with a start order on the demo swarm. See startOrder.lab.ts for Docker's own behavior.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { startDemoEngine } from '../../../../demo/engine.ts'
import type { Operation } from '#shared/state/operation.ts'
import { action as actionSchema } from '#shared/actions/index.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { asMigration, orderedStack, waitingFor } from '#testing/stacks/orderedStack.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'

vi.setConfig({ testTimeout: 120_000 })
beforeAll(startFastClock)

let demo: LabApp
beforeAll(async () => {
  const engine = await startDemoEngine({ nodes: 3, services: 0, randomEvents: false })
  demo = await connectTestApp(
    () => ({ kind: 'local', socket: engine.socketPath }),
    () => [],
  )
  return async () => {
    await demo.close()
    await engine.close()
  }
})

function open(stack: string) {
  onTestFinished(async () => void (await demo.runToEnd({ kind: 'stack.remove', stack, volumes: [] })))
  return orderedStack(demo, stack)
}
const image = 'nginx:1'
const app = (web: string, migrate = web, db: object = {}) => ({
  web: waitingFor('migrate:completed', { image: `nginx:${web}` }),
  migrate: asMigration('db:healthy', { image: `tool:${migrate}`, command: ['sleep', '2'] }),
  db: { image: 'store:1', ...db },
})
const listSteps = ({ steps }: Operation): string[] => steps.map(({ state, title }) => `${state} ${title}`)
const unschedulable = { deploy: { placement: { constraints: ['node.labels.gpu==true'] } } }

describe('a deploy', () => {
  it('applies each service after its dependencies, and says what it waits for', async () => {
    const stack = open('order')
    const free = Object.fromEntries(Array.from({ length: 9 }, (_, index) => [`x${index}`, { image }]))
    const gated = Object.fromEntries(Object.keys(free).map((key) => [`a${key}`, waitingFor('db', { image })]))
    const started = await stack.start({ ...gated, ...app('1'), ...free })
    const { steps } = await demo.until(
      started,
      (now) => now.steps.filter(({ accepted }) => accepted).length >= 10,
    )
    expect(steps.filter(({ state }) => state === 'waiting')).toHaveLength(11)
    expect(steps.find(({ title }) => title === 'Create order_web')?.detail).toBe(
      'Waiting for order_migrate to complete and order_db to be healthy',
    )
    expect(await stack.finish(started)).toMatchObject({ state: 'converged' })
    await stack.expectOrder('db', 'migrate', 'web')
    await expectSettled(demo)
  })

  it.each([
    ['crashes', { image: 'store:broken' }, 'tasks keep failing'],
    ['fits on no node', { image, ...unschedulable }, 'no node meets its constraints'],
  ])('fails soon if a new dependency %s, and frees the lock', async (_, db, reason) => {
    const stack = open('stuck')
    const failed = await stack.deploy({ ...app('1', '1', db), other: { image } })
    expect(failed.state).toBe('failed')
    expect(failed.detail).toContain(reason)
    expect(failed.detail).toContain('1 of 4 services up to date. Not applied: stuck_migrate and stuck_web')
    expect(await stack.images()).toEqual({ db: db.image, other: image })
    expect(listSteps(await stack.deploy(app('1'))).join()).not.toContain('Wait for')
    await stack.expectOrder('db', 'migrate', 'web')
  })

  it('fails if an update leaves a dependency without a node, and prunes nothing', async () => {
    const stack = open('moved')
    await stack.deploy({ db: { image }, web: waitingFor('db', { image }), old: { image } })
    const failed = await stack.deploy({ db: { image, ...unschedulable }, web: waitingFor('db', { image }) })
    expect(listSteps(failed)).toEqual([
      'failed Update moved_db',
      'skipped Remove moved_old',
      'skipped Check unchanged services',
    ])
  })

  it('waits for an unchanged dependency, also through an unchanged service', async () => {
    const stack = open('chain')
    const chain = (web: string) => ({
      db: { image, deploy: { placement: { constraints: ['node.hostname==demo-node3'] } } },
      api: waitingFor('db', { image, command: ['api'] }),
      web: waitingFor('api', { image: web }),
    })
    await stack.deploy(chain('nginx:1'))
    expect(listSteps(await stack.deploy(chain('nginx:2'))).slice(0, 3)).toEqual([
      'done Check chain_db',
      'done Check chain_api',
      'done Update chain_web',
    ])
    const node = { kind: 'node.availability', node: 'demo-node3' } as const
    await demo.runToEnd({ ...node, availability: 'drain' })
    onTestFinished(async () => void (await demo.runToEnd({ ...node, availability: 'active' })))
    const failed = await stack.deploy(chain('nginx:3'))
    expect(listSteps(failed)).toContain('failed Check chain_db')
    expect(failed.detail).toMatch(/^chain_db is down\. chain_db: .*Not applied: chain_web$/)
    expect((await stack.images())['web']).toBe('nginx:2')
  })

  it('leaves a port with its owner until the successor may start', async () => {
    const stack = open('port')
    const ports = (port: number) => ({ image, ports: [`${port}:80`] })
    await stack.deploy({ kept: ports(8001), removed: ports(8002) })
    const next = (migrate: string) => ({
      ...app('1', migrate),
      web: waitingFor('migrate:completed', { image, ports: ['8001:80', '8002:81'] }),
      kept: ports(8003),
    })
    expect(listSteps(await stack.deploy(next('broken')))).toEqual(
      expect.arrayContaining(['skipped Remove port_removed', 'skipped Update port_kept']),
    )
    expect(await stack.deploy(next('1'))).toMatchObject({ state: 'converged' })
    // The owner of a port can also be a dependency of its successor.
    const swapped = await stack.deploy({
      ...next('1'),
      kept: ports(8004),
      new: waitingFor('kept', ports(8003)),
    })
    expect(listSteps(swapped).slice(0, 2)).toEqual(['done Update port_kept', 'done Create port_new'])
  })

  it('detaches only after the gates, and prints what it waits for', async () => {
    const engine = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false })
    onTestFinished(() => engine.close())
    const { write, run } = testPipeline(`unix://${engine.socketPath}`)
    const deploy = (code: number, migrate: string) => {
      write('stack.yml', JSON.stringify({ services: app('1', migrate) }))
      return run(code, 'deploy -c stack.yml --detach --resolve-image never shop')
    }
    const failed = await deploy(1, 'broken')
    expect(failed).toContain('Create shop_web: Waiting for shop_migrate to complete\n')
    expect(failed).toContain('fatal: cannot start')
    expect(await deploy(0, '1')).toMatch(/The job is done.*Create shop_web: Accepted by Docker/s)
  })
})

describe('a migration', () => {
  it('runs only if it is new, has changed or has failed', async () => {
    const stack = open('runs')
    const runs = stack.countRuns
    await stack.deploy(app('1'))
    expect([(await stack.deploy(app('1'))).detail, await runs()]).toEqual(['No changes', 1])
    expect([(await stack.deploy(app('2', '1'))).state, await runs()]).toEqual(['converged', 1])

    const failed = await stack.deploy(app('3', 'broken'))
    expect(failed).toMatchObject({ state: 'failed', exitCode: 1, evidence: expect.stringContaining('fatal') })
    expect((await stack.images())['web']).toBe('nginx:2')
    expect((await stack.revisions())[0]).toMatchObject({ outcome: 'failed', detail: failed.detail })
    expect(await stack.drift()).toEqual([])
    expect(await stack.changes(app('3', 'broken'))).toEqual(['update runs_web', 'update runs_migrate'])
    expect([(await stack.deploy(app('3', 'broken'))).state, await runs()]).toEqual(['failed', 3])

    // The first run has the same settings, and its exit code 0 is still in the task history.
    await stack.deploy(app('3', '1'))
    expect(await runs()).toBe(4)
    await stack.expectOrder('migrate', 'web')
  })

  it('is awaited by the next deploy if it is still running', async () => {
    const stack = open('slow')
    const slow = { ...app('1'), migrate: asMigration('db', { image, command: ['sleep', '40'] }) }
    const first = await stack.start(slow)
    await demo.until(first, ({ detail }) => detail.includes('The job is running'))
    expect((await demo.stop(first)).detail).toContain('Not started: create slow_web')
    expect(listSteps(await stack.deploy(slow))).toContain('done Check slow_migrate')
    expect(await stack.countRuns()).toBe(1)
    await stack.expectOrder('migrate', 'web')
  })

  it('runs in each deploy if it mounts a project’s folder on a local Engine', async () => {
    const engine = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false })
    onTestFinished(() => engine.close())
    const toFile = (mount: string) =>
      JSON.stringify({
        services: {
          web: { image, depends_on: { migrate: { condition: 'service_completed_successfully' } } },
          migrate: { image, command: ['sleep', '1'], volumes: [mount] },
        },
      })
    const project = createProjectFolder(
      'local',
      { '../db/1.sql': '', 'db/1.sql': '' },
      { env: { DOCKER_HOST: `unix://${engine.socketPath}` } },
    )
    for (const [mount, result] of [
      ['./db:/db', 'its mounted files may have changed'],
      ['../db:/db', 'its mounted files may have changed'],
      ['/etc/localtime:/etc/localtime:ro', 'No changes'],
    ] as const) {
      project.write({ 'compose.yaml': toFile(mount) })
      await project.run('up --yes')
      expect(await project.run('up')).toMatchObject({ code: 0, out: expect.stringContaining(result) })
    }
  })

  describe('that an interrupted deploy left running', () => {
    const slow = (seconds: string) => ({
      ...app('2'),
      migrate: asMigration('db', { image, command: ['sleep', seconds] }),
    })
    const withoutMigration = { web: { image }, db: app('1').db }
    async function interrupt(name: string, first: object = app('1'), seconds = '60') {
      const stack = open(name)
      await stack.deploy(first)
      const started = await stack.start(slow(seconds))
      await demo.until(started, ({ detail }) => detail.includes('The job is running'))
      await demo.stop(started)
      const readStates = async () =>
        (await clientOf(demo).services.tasks({ connectionId: demo.connectionId, service: `${name}_migrate` }))
          .map(({ state }) => state)
          .toSorted()
      return { stack, readStates }
    }
    const untilWaiting = (operation: Operation) =>
      demo.until(
        operation,
        ({ state, steps }) => state !== 'running' || JSON.stringify(steps).includes('earlier run'),
      )

    it('finishes before the new one runs, and before its database is updated', async () => {
      const { stack, readStates } = await interrupt('next')
      const next = await untilWaiting(await stack.start(app('3', '3', { image: 'store:2' })))
      expect(next.detail).toContain(
        'next_db: Waiting for the earlier run of next_migrate to finish on demo-node',
      )
      expect((await demo.stop(next)).detail).toContain('Nothing was applied')

      expect((await stack.plan(app('3'))).items.map(({ note }) => note)).toContain(
        'The migration will run again, after its current run has finished',
      )
      expect(await stack.deploy(app('3'))).toMatchObject({ state: 'converged' })
      expect(await readStates()).toEqual(['complete', 'complete', 'complete'])
      await stack.expectOrder('migrate', 'web')
    })

    it('does not delay a rollback that leaves it and its database alone', async () => {
      const { stack, readStates } = await interrupt('undone')
      await stack.rollBack(1)
      expect(await readStates()).toEqual(['complete', 'running'])
    })

    it('finishes before a rollback removes it', async () => {
      const { stack } = await interrupt('pruned', withoutMigration)
      const revision = (await stack.revisions()).at(-1)?.id ?? ''
      const rollback = await untilWaiting(
        await demo.run({ kind: 'stack.restore', stack: 'pruned', revision }),
      )
      expect(rollback.state).toBe('running')
      expect(await stack.finish(rollback)).toMatchObject({ state: 'converged' })
      expect(Object.keys(await stack.images())).toEqual(['db', 'web'])
    })

    it('is awaited even if it started after the plan was made', async () => {
      const stack = open('late')
      await stack.deploy(slow('20'))
      const { id } = await stack.plan({ ...slow('20'), db: { image: 'store:2' } })
      await runToSuccess(demo, {
        kind: 'service.scale',
        service: 'late_migrate',
        replicas: 0,
        stackFile: false,
      })
      const scaled = await demo.run({
        kind: 'service.scale',
        service: 'late_migrate',
        replicas: 1,
        stackFile: false,
      })
      await demo.until(scaled, ({ detail }) => detail.includes('The job is running'))
      const next = await untilWaiting(
        await demo.run({ kind: 'stack.deploy', stack: 'late', plan: id, acceptOutage: true }),
      )
      expect(next.state).toBe('running')
      await stack.finish(next)
    })
  })

  it('does not run in a rollback, or when its files are deployed again', async () => {
    const stack = open('back')
    await stack.deploy(app('1'))
    await stack.deploy(app('2'))
    const listWarnings = async (number: number) =>
      (await stack.planRollback(number)).findings.flatMap(({ code, item }) =>
        item === 'back_migrate' ? code : [],
      )
    expect([await listWarnings(1), await listWarnings(2)]).toEqual([['plan.jobOutputStays'], []])
    const rollback = await stack.rollBack(1)
    expect(listSteps(rollback).join()).not.toContain('migrate')
    expect(JSON.stringify(rollback.advice)).toContain('does not run or undo the job back_migrate')
    expect(await stack.images()).toMatchObject({ web: 'nginx:1', migrate: 'tool:2' })
    await expectSettled(demo, { staleAdvice: /migrate/ })
    expect(await stack.changes(app('2'))).toEqual(['update back_web'])
    expect(await stack.countRuns()).toBe(2)
  })

  it('is named by a rollback that removes it', async () => {
    const stack = open('added')
    await stack.deploy({ db: app('1').db })
    await stack.deploy(app('2'))
    expect((await stack.planRollback(1)).findings).toContainEqual(
      expect.objectContaining({ code: 'plan.jobOutputStays', item: 'added_migrate' }),
    )
  })

  it('is scaled to 0 by a rollback if it has failed or was removed, and runs in the next deploy', async () => {
    const stack = open('undo')
    await stack.deploy(app('1'))
    await stack.deploy(app('2', 'broken'))
    expect((await stack.planRollback(2)).findings).toContainEqual(
      expect.objectContaining({ code: 'plan.migrationSkipped' }),
    )
    await stack.rollBack(1)
    await expectSettled(demo)
    expect(await stack.countRuns()).toBe(0)
    expect((await stack.planRollback(1)).findings.filter(({ item }) => item === 'undo_migrate')).toEqual([])
    expect(await stack.changes(app('2', 'broken'))).toEqual(['update undo_web', 'update undo_migrate'])

    await stack.deploy({ db: app('1').db })
    await stack.rollBack(1)
    expect([(await stack.images())['web'], await stack.countRuns()]).toEqual(['nginx:1', 0])
    await stack.deploy(app('2'))
    expect(await stack.countRuns()).toBe(1)
  })

  it('does not run when a stopped stack is started or deployed, in order', async () => {
    const stack = open('night')
    await stack.deploy(app('1'))
    for (const start of [
      () => demo.runToEnd({ kind: 'stack.start', stack: 'night' }),
      () => stack.deploy(app('1')),
    ]) {
      await runToSuccess(demo, { kind: 'stack.stop', stack: 'night' })
      expect(await start()).toMatchObject({ state: 'converged' })
      await stack.expectOrder('db', 'web')
    }
    expect(await stack.countRuns()).toBe(1)
  })

  it.each([
    ['1', []],
    ['broken', ['update held_web', 'update held_migrate']],
  ])('with the image %s does not run in a secret’s rotation, but keeps its result', async (tag, changes) => {
    const stack = open('held')
    const secret = `key-${tag}`
    await runToSuccess(demo, { kind: 'secret.create', name: secret, data: { from: 'text', text: 'a' } })
    const deploy = async (web: string, key: string) => {
      const services = app(web, tag)
      const source = stack.toSource(
        { ...services, migrate: { ...services.migrate, secrets: ['key'] } },
        { secrets: { key: { external: true, name: key } } },
      )
      const request = { connectionId: demo.connectionId, stack: 'held', source }
      return clientOf(demo).stacks.plan({ ...request, resolveImage: 'never' })
    }
    await stack.deploy(app('0'))
    await demo.runToEnd({ kind: 'stack.deploy', stack: 'held', plan: (await deploy('1', secret)).id })
    await runToSuccess(demo, { kind: 'secret.rotate', secret, data: { from: 'generated' } })
    expect(await stack.countRuns()).toBe(0)
    expect(JSON.stringify(await stack.drift())).not.toMatch(/replicas|last-run/)
    const { items } = await deploy('1', `${secret}_v2`)
    expect(items.flatMap(({ verb, name }) => (verb === 'leave' ? [] : `${verb} ${name}`))).toEqual(changes)
  })

  it('is not interrupted by another change, and runs if the user asks for it', async () => {
    const stack = open('busy')
    await stack.deploy(app('1'))
    const run = await demo.run({ kind: 'service.restart', service: 'busy_migrate' })
    const mount = { kind: 'volume.mount', service: 'busy_migrate', name: 'extra', target: '/x' } as const
    await expect(demo.run({ ...mount, stackFile: false })).rejects.toThrow('busy_migrate is still running')
    expect([(await stack.finish(run)).state, await stack.countRuns()]).toEqual(['converged', 2])
  })

  it('is not skipped by a new image, and not run by a service’s rollback', async () => {
    const stack = open('image')
    const release = (tag: string) => ({
      ...app(tag),
      migrate: { ...app(tag).migrate, image: `nginx:${tag}` },
    })
    await stack.deploy(release('1'))
    await stack.deploy(release('2'))
    const change = (service: string, to: string) =>
      demo.runToEnd({ kind: 'service.image', service, image: to, stackFile: false })
    await expect(change('image_web', 'nginx:3')).rejects.toThrow('without its migration image_migrate')
    const asRule = { ...demo.context, caller: { ...demo.context.caller, ruleId: 'rule' } }
    const action = { kind: 'service.image', service: 'image_web', image: 'nginx:3', acceptOutage: true }
    await expect(
      demo.app.handlers.actions.run(
        { connectionId: demo.connectionId, action: actionSchema.parse(action) },
        asRule,
      ),
    ).rejects.toThrow('without its migration image_migrate')
    await expect(demo.run({ kind: 'service.rollback', service: 'image_migrate' })).rejects.toThrow(
      'would run outside a deploy',
    )
    expect((await change('image_web', 'nginx:1')).state).toBe('converged')
    expect((await change('image_migrate', 'nginx:3')).state).toBe('converged')
    await eventually(async () => expect((await change('image_web', 'nginx:3')).state).toBe('converged'))
    await stack.deploy(app('1'))
    expect((await change('image_web', 'nginx:4')).state).toBe('converged')
  })

  it('of a stored command is not skipped by an edit of the stack file', async () => {
    const stack = open('edit')
    const edited = (web: string, tag: string) => {
      const { migrate, ...others } = app(web)
      const labels = { ...migrate.deploy.labels, 'swarmdeck.before': 'web' }
      return {
        ...others,
        migrate: { ...migrate, image: `nginx:${tag}`, deploy: { ...migrate.deploy, labels } },
      }
    }
    await stack.deploy(edited('1', '1'))
    expect((await stack.plan(edited('2', '1'))).outageRisks?.[0]?.text).toContain('without its migration')
    expect((await stack.plan(edited('2', '2'))).outageRisks).toBeUndefined()
    await stack.deploy(edited('1', 'tools'))
    expect(await stack.changes(edited('2', 'tools'))).toEqual(['update edit_web', 'update edit_migrate'])
  })

  it('is pinned to the node of the data that it shares', async () => {
    const volumes = ['data:/data']
    const source = orderedStack(demo, 'pins').toSource({
      web: waitingFor('migrate:completed', { image, volumes }),
      migrate: asMigration('', { image, volumes }),
    })
    const request = { connectionId: demo.connectionId, stack: 'pins', source, prepareStorage: true }
    const { items } = await clientOf(demo).stacks.plan({ ...request, resolveImage: 'never' })
    const pins = items.flatMap(({ fields }) => fields.filter(({ name }) => name === 'placement.constraints'))
    expect(pins).toEqual([pins[0], pins[0]])
    expect(pins[0]?.after).toMatch(/^node\./)
  })
})

describe('a restore from a backup', () => {
  const path = mkdtempSync(join(tmpdir(), 'swarmdeck-order-'))
  const destination = 'disk'
  beforeAll(async () => {
    const place = { kind: 'folder', path } as const
    await clientOf(demo).backups.saveDestination({
      name: destination,
      place,
      passphrase: 'correct horse',
      isNew: true,
    })
  })
  afterAll(() => rmSync(path, { recursive: true }))

  async function rebuild(stack: string): Promise<Operation> {
    await runToSuccess(demo, { kind: 'backup.create', sources: [], stack, destination })
    const all = await clientOf(demo).backups.definitions({ connectionId: demo.connectionId })
    await runToSuccess(demo, { kind: 'stack.remove', stack, volumes: [] })
    const copy = all.find((each) => each.stack === stack)?.path ?? ''
    return demo.runToEnd({ kind: 'cluster.rebuild', scope: { kind: 'stack', stack, destination, copy } })
  }

  it('follows the order, and leaves the migration to the next deploy', async () => {
    const stack = open('again')
    await stack.deploy(app('1'))
    expect([(await rebuild('again')).state, await stack.countRuns()]).toEqual(['converged', 0])
    await stack.expectOrder('db', 'web')
    expect([await stack.drift(), await stack.changes(app('1'))]).toEqual([[], ['update again_migrate']])
    await expectSettled(demo)
  })

  it('does not create the dependents of a failed service', async () => {
    const stack = open('lost')
    await stack.deploy(app('1'))
    await stack.deploy(app('1', '1', { image: 'store:broken' }))
    await rebuild('lost')
    expect(Object.keys(await stack.images())).toEqual(['db'])
  })
})

describe('a plan', () => {
  const after = (label: string) => waitingFor(label, { image })
  const rollsBack = asMigration('', { image })
  const findErrors = async (stack: string, services: object) =>
    (await orderedStack(demo, stack).plan(services)).findings.filter(({ severity }) => severity === 'error')

  it.each([
    [{ web: after('db:ready'), db: { image } }, 'The label swarmdeck.after of bad_web is invalid.'],
    [{ web: after('db') }, 'bad_web waits for bad_db, which is not in'],
    [{ web: after('db:completed'), db: { image } }, 'bad_db is not set up to run once'],
    [
      {
        web: after('db:completed'),
        db: { image, deploy: { ...rollsBack.deploy, update_config: { failure_action: 'rollback' } } },
      },
      'bad_db is not set up to run once',
    ],
    [{ api: after('web'), web: after('api') }, 'bad_api → bad_web → bad_api'],
  ])('reports an order that it cannot follow at the label (%#)', async (services, message) => {
    const lines = orderedStack(demo, 'bad').toSource(services).files[0]?.text.split('\n') ?? []
    const line = lines.findIndex((each) => each.includes('swarmdeck.after')) + 1
    expect(await findErrors('bad', services)).toMatchObject([
      { code: 'plan.startOrder', message: expect.stringContaining(message), place: { line } },
    ])
  })

  it('refuses to move a port to a dependency of its owner', async () => {
    await open('knot').deploy({ web: { image, ports: ['8001:80'] } })
    expect(
      await findErrors('knot', { web: after('proxy'), proxy: { image, ports: ['8001:80'] } }),
    ).toMatchObject([{ item: 'knot_web', hint: expect.stringContaining('two deploys') }])
  })
})
