import { execFile, execFileSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { request } from 'node:http'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import type { DemoEngine } from './engine.ts'
import { startDemoEngine } from './engine.ts'
import { isPosix, needs } from '#testing/platform/needs.ts'

let engine: DemoEngine
beforeAll(async () => {
  engine = await startDemoEngine({ nodes: 5, services: 12, speed: 10, randomEvents: false })
})
afterAll(() => engine.close())

function send(path: string, method = 'GET', body?: unknown): Promise<{ status: number; bytes: Buffer }> {
  return new Promise((resolve, reject) => {
    const sent = request({ socketPath: engine.socketPath, path, method }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.on('end', () => resolve({ status: response.statusCode ?? 0, bytes: Buffer.concat(chunks) }))
    })
    sent.on('error', reject)
    sent.end(body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body))
  })
}
const json = async (path: string): Promise<unknown> => JSON.parse((await send(path)).bytes.toString())

describe('the demo engine', () => {
  it('creates its socket in a private folder', { tags: 'posix' }, () => {
    expect(statSync(dirname(engine.socketPath)).mode & 0o777).toBe(0o700)
  })

  it('identifies itself as a demo', async () => {
    const info = await json('/v1.41/info')
    expect(info).toMatchObject({
      Name: 'demo-node1',
      Labels: ['swarmdeck.demo=true'],
      Swarm: { ControlAvailable: true, Nodes: 5, Managers: 3 },
    })
  })

  it('accepts an archive upload to a container that was never started', async () => {
    const created = z
      .object({ Id: z.string() })
      .parse(JSON.parse((await send('/containers/create', 'POST', {})).bytes.toString()))
    const archive = `/containers/${created.Id}/archive?path=/data`
    const emptyTar = Buffer.alloc(1024)
    expect((await send(archive, 'PUT', emptyTar)).status).toBe(200)
    expect((await send(archive, 'PUT', {})).status).toBe(500)
    expect((await send(`/containers/${created.Id}?force=true`, 'DELETE')).status).toBe(204)
    expect((await send(`/containers/${created.Id}`, 'DELETE')).status).toBe(404)
  })

  it('accepts paths with and without an API version and rejects unsupported versions', async () => {
    expect((await send('/_ping')).bytes.toString()).toBe('OK')
    expect((await send('/v1.51/_ping')).status).toBe(200)
    const tooNew = await send('/v1.99/info')
    expect(tooNew.status).toBe(400)
    expect(tooNew.bytes.toString()).toContain('client version 1.99 is too new')
  })

  it.each([
    ['/nope', 404, 'page not found'],
    ['/services/nope', 404, 'service nope not found'],
    ['/services/shop_web/logs', 400, 'Bad parameters: you must choose at least one stream'],
    ['/services?filters=%7Bbad', 400, 'invalid filter: {bad'],
  ])('rejects %s with a Docker-style error', async (path, status, message) => {
    const response = await send(path)
    expect(response.status).toBe(status)
    expect(JSON.parse(response.bytes.toString())).toEqual({ message })
  })

  it.each([
    [{ Name: 'a b' }, 400, 'name must be valid as a DNS name component'],
    [{ Name: 'x', TaskTemplate: { ContainerSpec: { Image: 'a b' } } }, 400, 'is not a valid repository/tag'],
    [{ Name: 'shop_web' }, 409, 'service shop_web already exists'],
    [
      { Name: 'x', EndpointSpec: { Ports: [{ TargetPort: 1, PublishedPort: 8080 }] } },
      400,
      "port '8080' is already in use by service 'shop_web'",
    ],
  ])('refuses to create %j', async (part, status, message) => {
    const spec = { TaskTemplate: { ContainerSpec: { Image: 'nginx' } }, ...part }
    const response = await send('/services/create', 'POST', spec)
    expect(response.status).toBe(status)
    expect(response.bytes.toString().replaceAll('\\"', '"')).toContain(message)
  })

  it('accepts logins only for the demo registry', async () => {
    const logIn = async (serveraddress: string, password: string) => {
      const { status, bytes } = await send('/auth', 'POST', { username: 'ana', password, serveraddress })
      return `${status} ${bytes.toString()}`
    }
    expect(await logIn('registry.example.com', 'any')).toMatch(/^200 .*Login Succeeded/)
    expect(await logIn('registry.example.com', 'wrong')).toMatch(/^401 .*unauthorized/)
    expect(await logIn('https://index.docker.io/v1/', 'any')).toMatch(/^500 .*no such host/)
  })

  it('filters tasks by service, node and desired state', async () => {
    const filters = encodeURIComponent(
      JSON.stringify({ service: ['edge_traefik'], node: ['demo-node2'], 'desired-state': ['running'] }),
    )
    const tasks = await json(`/tasks?filters=${filters}`)
    expect(tasks).toMatchObject([{ DesiredState: 'running', Status: { State: 'running' } }])
  })

  it('accepts any task state in the desired-state filter and rejects other values', async () => {
    const status = async (state: string): Promise<number> =>
      (await send(`/tasks?filters=${encodeURIComponent(JSON.stringify({ 'desired-state': [state] }))}`))
        .status
    expect([await status('ready'), await status('shutdown'), await status('asleep')]).toEqual([200, 200, 400])
  })

  it('replays past events with their original times', async () => {
    const until = (Date.now() / 1000).toFixed(3)
    const filters = encodeURIComponent(JSON.stringify({ scope: ['swarm'] }))
    const { bytes } = await send(`/events?since=1&until=${until}&filters=${filters}`)
    const events = bytes
      .toString()
      .trim()
      .split('\n')
      .map((line) => z.looseObject({ time: z.number() }).parse(JSON.parse(line)))
    expect(events).toContainEqual(
      expect.objectContaining({
        Type: 'service',
        Action: 'update',
        Actor: expect.objectContaining({
          Attributes: expect.objectContaining({ name: 'shop_api', 'replicas.old': '3', 'replicas.new': '4' }),
        }),
      }),
    )
    const ages = events.map(({ time }) => Date.now() / 1000 - time)
    expect(Math.max(...ages)).toBeGreaterThan(24 * 3600)
    const { bytes: hour } = await send(`/events?since=${Math.floor(Date.now() / 1000) - 3600}&until=${until}`)
    expect(hour.toString().trim().split('\n').length).toBeLessThan(events.length)
  })

  it('frames the lines of a log with their stream and length', async () => {
    const { bytes } = await send('/services/auth_db/logs?stdout=1&stderr=1&tail=2&timestamps=1')
    expect(bytes[0]).toBe(2)
    const length = bytes.readUInt32BE(4)
    expect(bytes.subarray(8, 8 + length).toString()).toMatch(/^\d{4}-\d\d-\d\dT[\d:.]+Z .*LOG: .*\n$/)
  })

  it('removes its folder when it closes', async () => {
    const other = await startDemoEngine({ nodes: 1, services: 0 })
    await other.close()
    expect(existsSync(dirname(other.socketPath))).toBe(!isPosix)
  })

  it.each([
    { nodes: 0, services: 1 },
    { nodes: 1.5, services: 1 },
    { nodes: 5, services: 10_001 },
    { nodes: 5, services: 1, speed: 0 },
  ])('rejects the options %j', async (size) => {
    await expect(startDemoEngine(size)).rejects.toThrow(RangeError)
  })
})

function hasDocker(): boolean {
  try {
    execFileSync('docker', ['--version'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

describe(
  'the demo engine through the docker CLI',
  { tags: 'posix', ...needs('the Docker CLI', hasDocker()) },
  () => {
    const run = promisify(execFile)
    const docker = async (...args: string[]): Promise<string> => {
      const env = { ...process.env, DOCKER_HOST: `unix://${engine.socketPath}` }
      return (await run('docker', args, { env })).stdout
    }

    it('lists nodes, services, tasks and stacks', async () => {
      expect(await docker('node', 'ls', '--format', '{{.Hostname}} {{.ManagerStatus}}')).toContain(
        'demo-node1 Leader',
      )
      expect(await docker('service', 'ls')).toMatch(/shop_search +replicated +2\/3 \(max 1 per node\)/)
      expect(await docker('service', 'ps', 'shop_web')).toContain('Running')
      expect(await docker('stack', 'ls')).toContain('monitoring')
      expect(await docker('stack', 'services', 'shop')).toContain('shop_web')
      expect(await docker('service', 'inspect', '--pretty', 'shop_web')).toContain('Max failure ratio: 0')
    })

    it('shows and rotates the swarm’s tokens, keys and CA', async () => {
      const token = await docker('swarm', 'join-token', '-q', 'worker')
      expect(await docker('swarm', 'join-token', 'worker')).toContain(
        `docker swarm join --token ${token.trim()} 10.20.0.1:2377`,
      )
      expect(await docker('swarm', 'join-token', '--rotate', '-q', 'worker')).not.toBe(token)
      expect(await docker('swarm', 'update', '--task-history-limit', '3')).toContain('Swarm updated.')
      const on = await docker('swarm', 'update', '--autolock=true')
      expect(on).toContain((await docker('swarm', 'unlock-key', '-q')).trim())
      await docker('swarm', 'update', '--autolock=false')
      const root = await docker('swarm', 'ca')
      expect(await docker('swarm', 'ca', '--rotate')).toContain('BEGIN CERTIFICATE')
      expect(await docker('swarm', 'ca')).not.toBe(root)
      expect(
        await docker('info', '--format', '{{.Swarm.Cluster.Spec.Orchestration.TaskHistoryRetentionLimit}}'),
      ).toBe('3\n')
      await expect(docker('swarm', 'leave')).rejects.toThrow('participating as a manager')
    })

    it('scales, updates and rolls back to convergence', async () => {
      const inspect = async (field: string): Promise<string> =>
        (await docker('service', 'inspect', '--format', `{{${field}}}`, 'shop_cache')).trim()
      // After each change, the CLI waits for the monitor period (5 s by default). Shorten it to speed up the test.
      await docker('service', 'update', '--detach', '--update-monitor', '100ms', 'shop_cache')
      expect(await docker('service', 'scale', 'shop_cache=4')).toContain('Service shop_cache converged')
      // Check the tasks instead of the CLI output. The CLI does not print "converged" if an update completes
      // between two polls.
      const expectRollout = async (state: string, image: string): Promise<void> => {
        await expect.poll(() => inspect('.UpdateStatus.State'), { timeout: 20_000 }).toBe(state)
        const tasks = await docker(
          'service',
          'ps',
          '--filter',
          'desired-state=running',
          '--format',
          '{{.Image}} {{.CurrentState}}',
          'shop_cache',
        )
        expect(tasks.trim().split('\n')).toEqual(Array(4).fill(expect.stringContaining(`${image} Running`)))
      }
      const [original = ''] = (await inspect('.Spec.TaskTemplate.ContainerSpec.Image')).split('@')
      await docker('service', 'update', '--image', 'redis:7.8', 'shop_cache')
      await expectRollout('completed', 'redis:7.8')
      await docker('service', 'update', '--rollback', 'shop_cache')
      await expectRollout('rollback_completed', original)
      expect(await docker('node', 'update', '--availability', 'drain', 'demo-node5')).toContain('demo-node5')
      expect(await docker('service', 'logs', '--tail', '1', 'shop_api')).toContain('shop_api.1')
      // Pass an exact time to --until. The CLI rounds a relative time such as `0s` down to the second, which
      // would drop the latest events.
      expect(await docker('events', '--since', '5m', '--until', new Date().toISOString())).toContain(
        'updatestate.new=rollback_completed',
      )
    }, 60_000)
  },
)
