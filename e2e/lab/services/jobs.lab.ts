// Tests jobs on a real swarm through the REST API. An operation that starts a job succeeds only if the job does.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { WebHost } from '../../../src/main/server/webServer.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { removeStack } from '#testing/lab/labStack.ts'

const image = 'registry.lab:5000/web:1.0'
const newImage = 'registry.lab:5000/web:2.0'
const TIMEOUT_MS = 300_000

describe.skipIf(!hasLab)('jobs', () => {
  let lab: LabApp
  let host: WebHost
  beforeAll(async () => {
    lab = await labApp([1], true)
    host = await startTestHost(lab.app.handlers)
  }, 120_000)
  afterAll(async () => {
    await host.close()
    await lab.close()
    tryOn(1, 'docker', 'service', 'rm', 'jobs-single', 'jobs-data')
    for (const stack of ['jobs-deploy', 'jobs-global', 'jobs-retry', 'jobs-cron']) await removeStack(stack)
    for (const node of [1, 2, 3]) tryOn(node, 'docker', 'volume', 'rm', 'jobs-data')
  }, TIMEOUT_MS)

  const call = (method: string, path: string, body?: object) =>
    sendRequest(host, method, `/api/swarm/${path}`, body)
  const deploy = (name: string, script: string, settings: object, more: object = {}) => {
    const job = { image, command: ['sh', '-c', script], deploy: settings, ...more }
    return call('POST', 'deploy-stack', { name, compose: JSON.stringify({ services: { job } }), wait: 150 })
  }
  const noRestart = { restart_policy: { condition: 'none' } }
  const onNode1 = { placement: { constraints: ['node.hostname==node1'] } }
  const mountTmp = { volumes: ['/tmp:/host'] }
  const failure = (exitCode: number) => ({
    status: 502,
    json: { code: 'operation.failed', details: { exitCode } },
  })
  const success = { status: 200, json: { data: { state: 'converged' } } }

  it(
    'a deploy reports the result of its own run, not the previous one',
    async () => {
      const flag = `jobs-${Date.now()}`
      const script = `sleep 2; test -e /host/${flag} || { echo no table; exit 4; }`
      const send = () =>
        deploy('jobs-deploy', script, { mode: 'replicated-job', ...noRestart, ...onNode1 }, mountTmp)
      const first = await send()
      expect(first).toMatchObject(failure(4))
      expect(first.text).toContain('jobs-deploy_job: no table')
      expect(await send()).toMatchObject(failure(4))
      labScript('exec', 'node1', 'touch', `/tmp/${flag}`)
      expect(await send()).toMatchObject(success)
      labScript('exec', 'node1', 'rm', `/tmp/${flag}`)
      expect(await send()).toMatchObject(failure(4))
      const revisions = await lab.app.handlers.stacks.revisions(
        { connectionId: lab.connectionId, stack: 'jobs-deploy' },
        lab.context,
      )
      const restored = await lab.runToEnd({
        kind: 'stack.restore',
        stack: 'jobs-deploy',
        revision: revisions.at(-1)?.id ?? '',
      })
      expect(restored).toMatchObject({ state: 'failed', exitCode: 4 })
    },
    TIMEOUT_MS,
  )

  it(
    'a global job must succeed on every node',
    async () => {
      const send = (script: string) =>
        deploy(
          'jobs-global',
          script,
          { mode: 'global-job', ...noRestart },
          { hostname: '{{.Node.Hostname}}' },
        )
      const failed = await send('if hostname | grep -q node2; then exit 5; fi')
      expect(failed).toMatchObject(failure(5))
      expect(failed.json?.['error']).toContain('node2')
      expect(await send('true')).toMatchObject(success)
    },
    TIMEOUT_MS,
  )

  it(
    'counts retries from the restart policy',
    async () => {
      const settings = {
        mode: 'replicated-job',
        restart_policy: { condition: 'on-failure', delay: '1s', max_attempts: 2 },
        ...onNode1,
      }
      const flag = `/host/jobs-${Date.now()}`
      expect(
        await deploy('jobs-retry', `rm ${flag} || { touch ${flag}; exit 1; }`, settings, mountTmp),
      ).toMatchObject(success)
      expect(await deploy('jobs-retry', 'exit 6', settings)).toMatchObject(failure(6))
    },
    TIMEOUT_MS,
  )

  it(
    'an image change, an edit and a rollback report the result of the job',
    async () => {
      const script = 'grep -rq 1.0 /www/index.html || exit 7; exit $CODE'
      const options = [
        '--detach',
        '--mode',
        'replicated-job',
        '--restart-condition',
        'none',
        '--env',
        'CODE=0',
      ]
      dockerOn(1, 'service', 'create', ...options, '--name', 'jobs-single', image, 'sh', '-c', script)
      const path = 'services/jobs-single'
      expect(await call('PUT', `${path}/image?wait=100`, { image: newImage })).toMatchObject(failure(7))
      expect(await call('POST', `${path}/rollback?wait=100`, {})).toMatchObject(success)
      await eventually(async () => expect((await call('GET', path)).text).toContain('"health":"complete"'))
      const edited = await lab.runToEnd({
        kind: 'service.edit',
        service: 'jobs-single',
        changes: [{ field: 'env', name: 'CODE', to: '8' }],
      })
      expect(edited).toMatchObject({ state: 'failed', exitCode: 8 })
    },
    TIMEOUT_MS,
  )

  it(
    'a service that is run as a job stays with its local volume',
    async () => {
      const options = [
        '--detach',
        '--replicas',
        '0',
        '--restart-condition',
        'none',
        '--mount',
        'src=jobs-data,dst=/data',
      ]
      dockerOn(
        1,
        'service',
        'create',
        ...options,
        '--name',
        'jobs-data',
        image,
        'sh',
        '-c',
        'echo x >> /data/runs; wc -l < /data/runs',
      )
      for (const count of ['1', '2', '3']) {
        const { state, exitCode, log } = await lab.runToEnd({ kind: 'service.restart', service: 'jobs-data' })
        expect([state, exitCode, log.at(-1)?.text]).toEqual(['converged', 0, count])
        if (count === '2') await lab.runToEnd({ kind: 'service.scale', service: 'jobs-data', replicas: 0 })
      }
    },
    TIMEOUT_MS,
  )

  it(
    'a service with swarm-cronjob labels becomes a rule that runs it',
    async () => {
      const { app, connectionId, context } = lab
      const { automation } = app.handlers
      const labels = {
        'swarm.cronjob.enable': 'true',
        'swarm.cronjob.schedule': '0 4 1 1 *',
        'swarm.cronjob.replicas': '2',
      }
      const flag = `jobs-${Date.now()}`
      const script = `echo counted; test ! -e /host/${flag} || exit 9`
      const settings = {
        replicas: 0,
        labels,
        update_config: { failure_action: 'rollback' },
        ...noRestart,
        ...onNode1,
      }
      expect(await deploy('jobs-cron', script, settings, mountTmp)).toMatchObject(success)
      const propose = async () =>
        (await automation.cronjobProposals({ connectionId, timeZone: 'UTC' }, context)).proposals
      await eventually(async () => expect(await propose()).toHaveLength(1))
      const draft = (await propose())[0]?.rule ?? expect.fail('no rule was proposed')
      const { id } = await automation.add({ ...draft, connectionId, on: true }, context)
      const run = async (count: number) => {
        await eventually(async () => void (await automation.run({ id }, context)))
        for await (const { runs } of automation.watch({ connectionId, runsOf: id }, context))
          if (runs.length === count && runs[0]?.outcome !== 'running') return runs[0]
        return undefined
      }
      for (const count of [1, 2]) {
        const done = await run(count)
        expect(done?.outcome).toBe('done')
        expect(done?.log.filter((line) => line.endsWith('counted'))).toHaveLength(2)
      }
      labScript('exec', 'node1', 'touch', `/tmp/${flag}`)
      expect(await run(3)).toMatchObject({ outcome: 'failed', exitCode: 9 })
      expect(dockerOn(1, 'service', 'ps', '-q', 'jobs-cron_job').split('\n')).toHaveLength(6)
    },
    TIMEOUT_MS,
  )
})
