// A database, a migration and an app on a real swarm. See startOrder.integration.test.ts for the other cases.
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { asMigration, orderedStack, waitingFor } from '#testing/stacks/orderedStack.ts'
import { runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const name = 'notes'
const base = { image: 'registry.lab:5000/web:1.0', stop_grace_period: '100ms' }
const onNode = <Service extends { deploy: object }>(service: Service, more: object = {}) => ({
  ...service,
  deploy: { ...service.deploy, ...more, placement: { constraints: ['node.hostname==node2'] } },
})
/** The migration fails unless the database answers. Each run adds a line to /data/runs. */
const app = (web: string, migration: string, exitCode = 0, check = 'wget -qO- 127.0.0.1') => ({
  db: onNode(
    waitingFor('', {
      ...base,
      command: ['sh', '-c', 'sleep 4; echo up > /tmp/index.html; exec httpd -f -h /tmp'],
      healthcheck: { test: check, interval: '1s', retries: 8 },
      volumes: ['data:/data'],
    }),
    { endpoint_mode: 'dnsrr' },
  ),
  migrate: onNode(
    asMigration('db:healthy', {
      ...base,
      command: [
        'sh',
        '-ec',
        `wget -qO- db; echo ${migration} >> /data/runs; sleep 2; echo "migration ${migration} ended"; exit ${exitCode}`,
      ],
      volumes: ['data:/data'],
    }),
    { endpoint_mode: 'dnsrr' },
  ),
  web: onNode(
    waitingFor('migrate:completed', {
      ...base,
      image: `registry.lab:5000/web:${web}`,
      ports: [{ target: 80, published: 8090, mode: 'host' }],
    }),
    { endpoint_mode: 'dnsrr' },
  ),
})
const readRuns = (): string =>
  dockerOn(
    2,
    'run',
    '--rm',
    '--net=none',
    `-v${name}_data:/data`,
    base.image,
    'cat',
    '/data/runs',
  ).replaceAll('\n', ' ')
const readPage = (): string => labScript('exec', 'node2', 'busybox', 'wget', '-qO-', 'http://127.0.0.1:8090')

describe.skipIf(!hasLab)('the start order', { timeout: 240_000 }, () => {
  let lab: LabApp
  let stack: ReturnType<typeof orderedStack>
  async function deploy(services: object, state = 'converged') {
    const operation = await stack.deploy(services)
    expect(operation.state, formatOperation(operation)).toBe(state)
    return operation
  }

  beforeAll(async () => {
    lab = await labApp()
    stack = orderedStack(lab, name, 'always')
  })
  afterAll(() => lab.close())

  it('starts the app after the migration, and the migration after the database', async () => {
    await deploy(app('1.0', 'a'))
    await stack.expectOrder('db', 'migrate', 'web')
    expect([(await deploy(app('1.0', 'a'))).detail, readRuns()]).toEqual(['No changes', 'a'])
    await expectSettled(lab)
  })

  it('keeps the old app if the migration fails, and runs it again in the next deploy', async () => {
    for (const runs of ['a b', 'a b b']) {
      const { detail, exitCode, evidence } = await deploy(app('2.0', 'b', 3), 'failed')
      expect([exitCode, readRuns()]).toEqual([3, runs])
      expect(detail).toContain('Not applied: notes_web')
      expect(evidence).toContain('migration b ended')
      expect(readPage()).toContain('1.0')
    }
  })

  it('runs no migration in a rollback', async () => {
    await stack.rollBack(1)
    await expectSettled(lab)
    await deploy(app('2.0', 'c'))
    expect(readPage()).toContain('2.0')
    await stack.rollBack(1)
    expect(readPage()).toContain('1.0')
    await expectSettled(lab)
    await deploy(app('2.0', 'c'))
    expect([readPage(), readRuns()]).toEqual([expect.stringContaining('2.0'), 'a b b c'])
  })

  it('waits for a new run, although an earlier task with the same settings has completed', async () => {
    await deploy(app('2.0', 'd'))
    await deploy(app('1.0', 'c'))
    await stack.expectOrder('migrate', 'web')
    expect(readRuns()).toBe('a b b c d c')
  })

  it('applies nothing after a database that never becomes healthy', async () => {
    const { detail } = await deploy(app('2.0', 'e', 0, 'false'), 'paused')
    expect(detail).toMatch(/health check.*Not applied: notes_migrate and notes_web/)
    expect([readPage(), readRuns()]).toEqual([expect.stringContaining('1.0'), 'a b b c d c'])
    await deploy(app('1.0', 'c'))
  })

  it('runs no migration after a stop or a reboot', async () => {
    await runToSuccess(lab, { kind: 'stack.stop', stack: name })
    await runToSuccess(lab, { kind: 'stack.start', stack: name })
    await stack.expectOrder('db', 'web')
    for (const command of ['kill', 'start']) for (const node of ['node1', 'node2']) labScript(command, node)
    await eventually(() => expect(readPage()).toContain('1.0'), 120_000)
    await expectSettled(lab, { timeoutMs: 90_000 })
    expect(await stack.changes(app('1.0', 'c'))).toEqual([])
    expect(readRuns()).toBe('a b b c d c')
  })

  it('runs no migration in a move, and afterward only in a deploy if it had failed', async () => {
    const moveTo = (node: string) => runToSuccess(lab, { kind: 'service.move', service: `${name}_db`, node })
    await deploy(app('1.0', 'f'))
    const runs = readRuns()
    await moveTo('node3')
    await expectSettled(lab)
    await moveTo('node2')
    expect([await stack.changes(app('1.0', 'f')), readRuns()]).toEqual([[], runs])
    await deploy(app('1.0', 'g', 3), 'failed')
    await moveTo('node3')
    await moveTo('node2')
    expect([await stack.changes(app('1.0', 'g', 3)), readRuns()]).toEqual([
      [`update ${name}_migrate`],
      `${runs} g`,
    ])
  })

  it('runs no migration after its node was removed', async () => {
    const job = (constraints: string[]) => {
      const { deploy, ...service } = asMigration('', { ...base, command: ['true'] })
      return { migrate: { ...service, deploy: { ...deploy, placement: { constraints } } } }
    }
    const other = orderedStack(lab, 'gone', 'always')
    dockerOn(1, 'node', 'update', '--label-add', 'jobs=true', 'node3')
    await other.deploy(job(['node.labels.jobs==true']))
    dockerOn(1, 'node', 'update', '--label-add', 'jobs=true', 'node2')
    await runToSuccess(lab, { kind: 'node.remove', node: 'node3' })
    // A new leader fills every slot that has no task.
    for (const command of ['kill', 'start']) labScript(command, 'node1')
    await eventually(() => expect(dockerOn(1, 'node', 'ls')).toContain('Leader'), 120_000)
    await setTimeout(10_000)
    expect(dockerOn(1, 'service', 'ps', '-q', 'gone_migrate')).toBe('')
  })
})
