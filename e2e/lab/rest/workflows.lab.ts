// REST workflows that need real containers or SSH. The Docker CLI verifies each change.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, labScript, sshTo, tryOn } from '#testing/lab/labMachines.ts'
import { restClient, type RestClient } from '#testing/server/restClient.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import type { WebHost } from '../../../src/main/server/webServer.ts'

const image = (name: string): string => `registry.lab:5000/${name}`
const poll = <T>(read: () => T) => expect.poll(read, { timeout: 90_000, interval: 500 })
const list = (node: number, kind: string): string =>
  dockerOn(node, kind, 'ls', '--filter=name=rest_', '--format={{.Name}}')

function createService(imageName: string, ...options: string[]): void {
  const fast = ['--detach', '--stop-grace-period=1s', '--update-monitor=1s']
  dockerOn(1, 'service', 'create', '--name=rest_web', ...fast, ...options, image(imageName))
}

describe.skipIf(!hasLab)('REST on a real swarm', () => {
  let lab: LabApp
  let host: WebHost
  let rest: RestClient

  beforeAll(async () => {
    // Trust the host keys of node1 and node2 only, so that Swarmdeck cannot connect to node3.
    lab = await labApp([1, 2])
    host = await startTestHost(lab.app.handlers)
    rest = restClient(host)
  })
  afterEach(() => void tryOn(1, 'docker', 'service', 'rm', 'rest_web'))
  afterAll(async () => {
    await host.close()
    await lab.close()
  })

  it('connects with a password and never returns it', async () => {
    const endpoint = sshTo(1, { user: 'ops', auth: { kind: 'password', password: 'swarm' } })
    const added = await rest.post('/api/connections', { name: 'ops', endpoint })
    expect(JSON.stringify([added, await rest.get('/api/connections')])).not.toContain('"swarm"')
    expect((await rest.get(`info?connection=${added.data.id}`)).data.nodeAddress).toBe(addressOfNode(1))
    await rest.delete(`/api/connections/${added.data.id}`)
  })

  it('does not start to remove a node that it cannot connect to', async () => {
    expect(await rest.delete('nodes/node3')).toMatchObject({
      code: 'ssh.hostKeyUnknown',
      details: { forcible: true },
    })
    expect(dockerOn(1, 'node', 'inspect', '--format={{.Spec.Availability}}', 'node3')).toBe('active')
  })

  it('rotates a secret in a running container, and removes it only when unused', async () => {
    const secret = { name: 'rest_pw', text: 'first value' }
    const created = await rest.post('secrets', secret)
    expect(created.status).toBe(201)
    expect(JSON.stringify(created)).not.toContain(secret.text)
    expect(await rest.post('secrets', secret)).toMatchObject({ status: 409, code: 'object.name' })
    createService(
      'web:1.0',
      '--secret=source=rest_pw,target=pw,uid=1000,mode=0400',
      '--constraint=node.hostname==node1',
    )
    await poll(() => rest.get('services/rest_web')).toMatchObject({ data: { running: 1 } })
    expect(await rest.delete('secrets/rest_pw')).toMatchObject({
      status: 409,
      code: 'object.inUse',
      details: { users: { rest_pw: ['rest_web'] } },
    })

    await rest.post('secrets/rest_pw/rotate', { text: 'second value', keep: 0 })
    await poll(() => list(1, 'secret')).toBe('rest_pw_v2')
    expect((await rest.get('secrets/rest_pw_v2')).data.users).toMatchObject([
      { service: 'rest_web', target: 'pw', uid: '1000', mode: 0o400 },
    ])
    const container = dockerOn(1, 'ps', '-q', '--filter=name=rest_web')
    expect(dockerOn(1, 'exec', container, 'cat', '/run/secrets/pw')).toBe('second value')
    await rest.delete('services/rest_web')
    expect((await rest.delete('secrets/rest_pw_v2')).status).toBe(200)
    expect(list(1, 'secret')).toBe('')
  })

  it('limits logs by `tail` for each task, and by `since`', async () => {
    createService('chatty:1.0', '--replicas=2', '--env=RATE=20', '--constraint=node.hostname==node1')
    const countLines = async (query: string): Promise<number> => {
      const { status, text } = await sendRequest(host, 'GET', `/api/swarm/services/rest_web/logs?${query}`)
      expect(status).toBe(200)
      return text.match(/^line \d+ from/gm)?.length ?? 0
    }
    await poll(() => countLines('tail=all&since=1h')).toBeGreaterThan(40)
    await poll(() => countLines('tail=5')).toBe(10)
    expect(await countLines(`tail=all&since=${new Date(Date.now() + 3_600_000).toISOString()}`)).toBe(0)
  })

  it('fails a deploy whose tasks crash, and reports their exit code', async () => {
    const compose = `services: { web: { image: "${image('crash:1.0')}" } }`
    expect(await rest.post('deploy-stack', { name: 'rest', compose, wait: 120 })).toMatchObject({
      status: 502,
      code: 'operation.failed',
      data: { state: 'failed' },
    })
    expect((await rest.get('services/rest_web/tasks')).data).toContainEqual(
      expect.objectContaining({ state: 'failed', exitCode: 3 }),
    )
    expect((await rest.delete('stacks/rest')).status).toBe(200)
  })

  it('creates, lists and removes a volume on selected nodes', async () => {
    const name = 'rest_data'
    const volumesByNode = () => [1, 2, 3].map((node) => list(node, 'volume'))
    expect(await rest.post('volumes', { name, nodes: ['node9'] })).toMatchObject({
      status: 404,
      code: 'engine.notFound',
    })
    expect(await rest.post('volumes', { name, nodes: ['node1', 'node2'] })).toMatchObject({
      status: 201,
      data: { state: 'converged' },
    })
    expect(volumesByNode()).toEqual([name, name, ''])
    expect(await rest.get('volumes')).toMatchObject({
      data: expect.arrayContaining([expect.objectContaining({ name })]),
      unreached: [{ node: 'node3', code: 'ssh.hostKeyUnknown' }],
    })

    expect((await rest.delete(`volumes/${name}?node=node2`)).status).toBe(200)
    expect(volumesByNode()).toEqual([name, '', ''])
    createService('web:1.0', '--replicas=0', `--mount=source=${name},target=/data`)
    expect(await rest.delete(`volumes/${name}`)).toMatchObject({ status: 409, code: 'volume.inUse' })
    dockerOn(1, 'volume', 'rm', name)
  })

  it('reports for each node that a share cannot be mounted', async () => {
    const { data } = await rest.post('volumes/test-nfs', {
      server: addressOfNode(1),
      export: '/srv/none',
      image: image('web:1.0'),
      nodes: ['node1', 'node2'],
    })
    const failure = { outcome: expect.stringMatching(/^(?!ok$)/) }
    expect(data).toMatchObject({ ended: true, leftBehind: [], lines: [failure, failure] })
  })

  it('distinguishes a stopped engine from one that is not installed', async () => {
    const endpoint = sshTo(2, { socket: '/run/missing.sock' })
    const added = await rest.post('/api/connections', { name: 'missing', endpoint })
    const path = `/api/connections/${added.data.id}`
    const shell = (script: string) => labScript('exec', 'node2', 'sh', '-c', script)
    const programs = shell('realpath $(which -a docker dockerd) /etc/init.d/docker | sort -u | xargs').trim()
    expect(await rest.post(`${path}/test`)).toMatchObject({ code: 'docker.notRunning' })
    shell(`for file in ${programs}; do mv $file $file.hidden; done`)
    try {
      expect(await rest.post(`${path}/test`)).toMatchObject({ code: 'docker.notFound' })
    } finally {
      shell(`for file in ${programs}; do mv $file.hidden $file; done`)
      await rest.delete(path)
    }
  })
})
