// Deploys that Docker accepts, but that leave the requested version down. REST and the CLI must both notice.
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { runCommand } from '../../../src/cli/stack/runCommand.ts'
import { createPrinter } from '../../../src/cli/stack/terminal.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, hostKeyOfNode, lab } from '#testing/lab/labMachines.ts'
import { getKeyFingerprint } from '#testing/docker/sshServerFixture.ts'
import { restClient, type RestClient } from '#testing/server/restClient.ts'
import { startTestHost } from '#testing/server/webHostFixture.ts'
import type { WebHost } from '../../../src/main/server/webServer.ts'
import { fakeStreams } from '#testing/stacks/fakeStreams.ts'

const image = (name: string): string => `registry.lab:5000/${name}`
/** `expect.poll` needs the current test, which is ambiguous in concurrent tests. */
const waitFor = (read: () => unknown, expected: object) =>
  vi.waitFor(
    async () => {
      const actual = await read()
      expect(actual, JSON.stringify(actual)).toMatchObject(expected)
    },
    { timeout: 150_000, interval: 1000 },
  )
const service = (name: string, settings: object = {}) => ({
  image: image(name),
  stop_grace_period: '2s',
  ...settings,
})
const onNode = (node: number, restart_policy: object) => ({
  placement: { constraints: [`node.hostname==node${node}`] },
  restart_policy,
})
/** Like most servers, this one exits with 0 on SIGTERM. */
const server = (test: string, deploy: object) =>
  service('web:1.0', {
    entrypoint: ['sh', '-c', 'trap "exit 0" TERM; while sleep 0.3; do :; done'],
    healthcheck: { test, interval: '2s', retries: 2 },
    deploy,
  })

describe.skipIf(!hasLab)('the result of a deploy', { timeout: 400_000 }, () => {
  let app: LabApp
  let host: WebHost
  let rest: RestClient
  let home = ''

  beforeAll(async () => {
    app = await labApp([1, 2, 3], true)
    host = await startTestHost(app.app.handlers)
    rest = restClient(host)
    home = mkdtempSync(join(tmpdir(), 'swarmdeck-result-'))
    cpSync(join(lab, 'id_ed25519'), join(home, '.ssh/id_ed25519'))
  })
  afterAll(async () => {
    await host.close()
    await app.close()
    rmSync(home, { recursive: true, force: true })
  })

  const deploy = (name: string, services: object, wait = 240) =>
    rest.post('deploy-stack', { name, compose: { services }, wait })
  const findings = async (name: string) =>
    (await app.app.handlers.cluster.health({ connectionId: app.connectionId }, app.context)).reasons.filter(
      ({ link }) => link?.name === name,
    )

  /** The CLI trusts only the host key of node1, so it cannot inspect containers on other nodes. */
  async function cli(verb: 'deploy' | 'status', line: string, services: object = {}) {
    let output = ''
    const print = createPrinter({ write: (text) => (output += text) }, {})
    const connection = [
      '-H',
      `ssh://root@${addressOfNode(1)}`,
      '--host-key',
      getKeyFingerprint(hostKeyOfNode(1)),
    ]
    const code = await runCommand(verb, [...line.split(' '), ...connection], {
      env: {},
      homeDir: home,
      cwd: home,
      out: print,
      err: print,
      ...fakeStreams(JSON.stringify({ services })),
      confirm: null,
      interrupt: new AbortController().signal,
    })
    return { code, output }
  }

  it.concurrent('fails every retry of a crashing image, and reports one steady finding', async () => {
    expect(await deploy('crash', { web: service('web:1.0') })).toMatchObject({ status: 200 })
    const crashing = { web: service('crash:1.0') }
    expect(await deploy('crash', crashing)).toMatchObject({ status: 502 })
    await waitFor(() => findings('crash_web'), [{ kind: 'crashLooping' }])
    for (let sample = 0; sample < 20; sample += 1) {
      expect(await findings('crash_web')).toMatchObject([{ kind: 'crashLooping', severity: 'critical' }])
      await new Promise((resolve) => void setTimeout(resolve, 700))
    }
    const { data: alerts } = await rest.get('/api/alerts')
    expect(JSON.stringify(alerts)).toContain('crash_web is crash looping')

    expect(await deploy('crash', crashing)).toMatchObject({ status: 502 })
    expect(await cli('deploy', '-c - crash', crashing)).toMatchObject({ code: 1 })
    expect(await cli('deploy', '-d -c - crash', crashing)).toMatchObject({ code: 0 })
    const newest = await rest.put('services/crash_web/image?wait=240', {
      image: image('crash:1.0'),
      newest: 'build',
    })
    expect(newest).toMatchObject({ status: 502, data: { commands: [] } })
    dockerOn(1, 'stack', 'rm', 'crash')
  })

  it.concurrent('fails “No changes” if the task only runs between two crashes', async () => {
    const crashing = { web: service('web:1.0', { entrypoint: ['sh', '-c', 'sleep 12; exit 3'] }) }
    await deploy('slow', crashing, 0)
    await waitFor(() => rest.get('services/slow_web'), {
      data: { health: 'crashLooping', running: 0 },
    })
    await waitFor(() => rest.get('services/slow_web'), { data: { running: 1 } })
    expect(await deploy('slow', crashing)).toMatchObject({
      status: 502,
      error: expect.stringMatching(/did not change.*slow_web: .*keep failing/),
    })
    dockerOn(1, 'stack', 'rm', 'slow')
  })

  it.concurrent.for(['start-first', 'stop-first'])(
    'reports the rollback of a %s update in progress',
    async (order, { expect }) => {
      const name = order.replace('-', '')
      const policy = { deploy: { update_config: { order, failure_action: 'rollback' } } }
      const good = { web: service('web:1.0', policy) }
      const bad = {
        web: service('web:2.0', { ...policy, healthcheck: { test: 'false', interval: '20s', retries: 3 } }),
      }
      expect(await deploy(name, good)).toMatchObject({ status: 200 })
      expect(await cli('deploy', `-d -c - ${name}`, bad)).toMatchObject({ code: 0 })
      await vi.waitUntil(
        async () => (await rest.get(`services/${name}_web`)).data.health === 'updating',
        30_000,
      )
      const status = await cli('status', name)
      expect(status.output).toContain(': updating')
      if (order === 'start-first') {
        expect(status.output).toMatch(/1\/1 .*web:1\.0 \(requested: .*web:2\.0\)/)
        expect(await cli('deploy', `-c - ${name}`, bad)).toMatchObject({
          code: 1,
          output: expect.stringContaining('rolled back'),
        })
      } else {
        expect(await deploy(name, bad, 1)).toMatchObject({
          status: 504,
          hint: expect.stringContaining('longer wait'),
        })
        // This deploy waits for the previous one, and then tries the same update.
        expect(await deploy(name, bad)).toMatchObject({ status: 502, data: { state: 'rolledBack' } })
      }
      expect(await deploy(name, good)).toMatchObject({ status: 200, data: { detail: 'No changes' } })
    },
  )

  it.concurrent('accepts a finished migration, 0 replicas and a global service without a node', async () => {
    const services = {
      migrate: service('web:1.0', {
        entrypoint: ['sleep', '6'],
        healthcheck: { test: 'true', interval: '1s', retries: 2 },
        deploy: onNode(1, { condition: 'on-failure' }),
      }),
      off: service('crash:1.0', { deploy: { replicas: 0 } }),
    }
    dockerOn(
      1,
      'service',
      'create',
      '-d',
      '--name=nowhere',
      '--mode=global',
      '--constraint=node.hostname==none',
      image('web:1.0'),
    )
    expect(await deploy('idle', services)).toMatchObject({ status: 200 })
    await waitFor(() => rest.get('services/idle_migrate'), { data: { health: 'complete' } })
    expect(await deploy('idle', services)).toMatchObject({ status: 200 })
    expect(await cli('status', 'idle')).toMatchObject({ code: 0 })
    expect(
      await rest.put('services/nowhere/image?wait=60', { image: image('web:1.0'), newest: 'build' }),
    ).toMatchObject({ status: 200, data: { detail: 'nowhere already runs the newest image' } })
  })

  it.concurrent('reports a service that its health check stopped, and restarts it', async () => {
    const cache = server(
      'test ! -e /busy || { echo too busy; exit 1; }',
      onNode(1, { condition: 'on-failure' }),
    )
    expect(await deploy('busy', { cache })).toMatchObject({ status: 200 })
    dockerOn(1, 'exec', dockerOn(1, 'ps', '-q', '--filter=name=busy_cache'), 'touch', '/busy')
    const evidence = 'Last health check, exit 1: too busy'
    await waitFor(
      () => findings('busy_cache'),
      [{ kind: 'serviceDown', because: expect.stringContaining('health check'), evidence }],
    )
    expect(dockerOn(1, 'service', 'ps', 'busy_cache')).toContain('Complete')
    expect(await cli('status', 'busy')).toMatchObject({ code: 1, output: expect.stringContaining(evidence) })
    const [finding] = await findings('busy_cache')
    expect(await app.runToEnd(finding?.action?.action ?? expect.unreachable())).toMatchObject({
      state: 'converged',
    })
    await waitFor(() => findings('busy_cache'), [])
  })

  it.concurrent.for(['any', 'on-failure'])(
    'fails a deploy whose health check never passes (%s)',
    async (condition, { expect }) => {
      const name = `sick${condition.replace('-', '')}`
      const services = { web: server('curl -f http://localhost/', onNode(2, { condition })) }
      const response = await deploy(name, services)
      expect(response).toMatchObject({
        status: 502,
        error: expect.stringContaining('its health check fails'),
      })
      expect(JSON.stringify(response.data.log)).toMatch(/Last health check, exit \d+: .*curl/)
      expect(await cli('deploy', `-c - ${name}`, services)).toMatchObject({
        code: 1,
        output: expect.stringContaining('its health check probably failed'),
      })
      dockerOn(1, 'stack', 'rm', name)
    },
  )

  it.concurrent('quotes the log of a crashing task in the failure and its alert', async () => {
    const command = ['sh', '-c', 'echo cannot read the key; exit 1']
    const web = service('web:1.0', { entrypoint: command, deploy: onNode(2, { condition: 'any' }) })
    const evidence = 'keyless_web | cannot read the key'
    expect(await deploy('keyless', { web })).toMatchObject({
      status: 502,
      error: expect.not.stringContaining('the key'),
      details: { evidence },
    })
    const alert = expect.objectContaining({ text: 'Deploying keyless failed', evidence })
    await waitFor(() => rest.get('/api/alerts'), { data: expect.arrayContaining([alert]) })
    dockerOn(1, 'stack', 'rm', 'keyless')
  })

  it.concurrent('names exhausted restart attempts, and restarts the service', async () => {
    const web = service('web:1.0', { deploy: onNode(3, { condition: 'any', max_attempts: 1 }) })
    expect(await deploy('spent', { web })).toMatchObject({ status: 200 })
    const container = () => dockerOn(3, 'ps', '-q', '--filter=name=spent_web')
    for (let attempt = 0; attempt < 2; attempt += 1) {
      await vi.waitUntil(container, { timeout: 120_000, interval: 1000 })
      dockerOn(3, 'rm', '-f', container())
    }
    await waitFor(
      () => findings('spent_web'),
      [{ kind: 'serviceDown', because: expect.stringContaining('gave up after 1 restart attempt') }],
    )
    const [finding] = await findings('spent_web')
    expect(finding?.action?.label).toBe('Restart spent_web')
    expect(await app.runToEnd(finding?.action?.action ?? expect.unreachable())).toMatchObject({
      state: 'converged',
    })
  })
})
