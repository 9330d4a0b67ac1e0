// Redeploys a changed stack file with the Docker CLI and then with Swarmdeck. Both must produce the same
// specs and restart the same tasks.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { deployByCli, removeStack } from '#testing/lab/labStack.ts'

const stack = 'twice'
const before = `version: "3.8"
services:
  same:
    image: registry.lab:5000/chatty:1.0
    deploy: { replicas: 2, restart_policy: { condition: any, delay: 5s } }
  image:
    image: registry.lab:5000/web:1.0
  policies:
    image: registry.lab:5000/chatty:1.0
    stop_grace_period: 10s
    healthcheck: { test: [CMD, ls], interval: 5s }
    deploy:
      restart_policy: { condition: any, delay: 5s }
      update_config: { parallelism: 1, monitor: 1s }
  settings:
    image: registry.lab:5000/chatty:1.0
    hostname: talker
    environment: { RATE: "1", OLD: here }
    command: [sh, -c, sleep 100000]
    networks: { front: { aliases: [gossip] } }
    configs: [{ source: first, target: /etc/motd }]
    secrets: [key]
    volumes: [data:/data]
    deploy: { labels: { tier: front }, resources: { limits: { memory: 64M } }, placement: { constraints: ["node.role == manager"] } }
  many:
    image: registry.lab:5000/chatty:1.0
    ports: [{ target: 80, published: 18091, mode: host }]
    deploy: { replicas: 1, endpoint_mode: dnsrr }
  gone:
    image: registry.lab:5000/chatty:1.0
networks: { front: {}, back: {} }
volumes: { data: {} }
configs: { first: { file: ./motd.txt } }
secrets: { key: { file: ./key.txt } }
`
const after = `version: "3.8"
services:
  same:
    image: registry.lab:5000/chatty:1.0
    deploy: { replicas: 2, restart_policy: { condition: any, delay: 5s } }
  image:
    image: registry.lab:5000/web:2.0
  policies:
    image: registry.lab:5000/chatty:1.0
  settings:
    image: registry.lab:5000/chatty:1.0
    environment: { RATE: "2" }
    networks: [front, back]
    configs: [{ source: second, target: /etc/motd }]
    volumes: [data:/data:ro]
    init: true
    deploy: { labels: { tier: back, more: "" }, resources: { reservations: { memory: 8M } } }
  many:
    image: registry.lab:5000/chatty:1.0
    deploy: { replicas: 3, endpoint_mode: dnsrr }
  new:
    image: registry.lab:5000/chatty:1.0
    networks: [back]
networks: { front: {}, back: {} }
volumes: { data: {} }
configs: { second: { file: ./motd.txt } }
`

const docker = (...args: string[]): string => dockerOn(1, ...args)
const listedService = z.looseObject({
  ID: z.string(),
  Spec: z.looseObject({
    Name: z.string(),
    Mode: z.looseObject({ Replicated: z.looseObject({ Replicas: z.number() }).optional() }),
  }),
  UpdateStatus: z.looseObject({ State: z.string().optional() }).optional(),
})
type ListedService = z.output<typeof listedService>

/**
 * Reads the specs from the API, because `docker service inspect` fills in default values. The request uses
 * `docker system dial-stdio`, because some test nodes do not have curl.
 */
function services(): ListedService[] {
  const request = String.raw`GET /v1.41/services HTTP/1.0\r\nHost: engine\r\n\r\n`
  const response = labScript('exec', 'node1', 'sh', '-c', `printf '${request}' | docker system dial-stdio`)
  return z
    .array(listedService)
    .parse(JSON.parse(response.slice(response.indexOf('\r\n\r\n'))))
    .toSorted((one, other) => one.Spec.Name.localeCompare(other.Spec.Name))
}

/** Replaces network, config and secret IDs with names, because the IDs change on every deploy. */
function specs(): unknown {
  const ids = ['network', 'config', 'secret'].flatMap((kind) =>
    docker(kind, 'ls', ...(kind === 'network' ? ['--no-trunc'] : []), '--format', '{{.ID}} {{.Name}}')
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => line.split(' ')),
  )
  const text = JSON.stringify(services().map(({ Spec }) => Spec))
  return JSON.parse(ids.reduce((json, [id = '-', name = '']) => json.replaceAll(id, `id of ${name}`), text))
}

const running = (service: string): string[] =>
  docker(
    'service',
    'ps',
    '--filter',
    'desired-state=running',
    '--format',
    '{{.ID}} {{.CurrentState}}',
    service,
  )
    .split('\n')
    .filter((line) => /^\S+ Running/.test(line))
    .map((line) => line.split(' ')[0] ?? '')
    .toSorted()

/** Waits for all services to converge, and returns their task IDs. */
async function tasks(): Promise<Map<string, string[]>> {
  let seen = new Map<string, string[]>()
  await eventually(() => {
    seen = new Map()
    for (const { Spec, UpdateStatus } of services()) {
      const taskIds = running(Spec.Name)
      expect(taskIds, Spec.Name).toHaveLength(Spec.Mode.Replicated?.Replicas ?? 1)
      expect(UpdateStatus?.State ?? 'completed', Spec.Name).toBe('completed')
      seen.set(Spec.Name, taskIds)
    }
  })
  return seen
}

const restarted = (previous: Map<string, string[]>, current: Map<string, string[]>): string[] =>
  [...current]
    .filter(([name, ids]) => previous.get(name)?.some((id) => !ids.includes(id)) === true)
    .map(([name]) => name)

describe.skipIf(!hasLab)('redeploying a changed file, on the lab', { timeout: 420_000 }, () => {
  let lab: LabApp
  const byApp = async (text: string): Promise<void> => {
    const plan = await lab.app.handlers.stacks.plan(
      {
        connectionId: lab.connectionId,
        stack,
        prune: true,
        resolveImage: 'always',
        pinStorage: false,
        source: {
          files: [
            { path: 'stack.yml', text, encoding: 'utf8' },
            { path: 'key.txt', text: 'hush', encoding: 'utf8' },
            { path: 'motd.txt', text: 'hello', encoding: 'utf8' },
          ],
          compose: ['stack.yml'],
          env: {},
          profiles: [],
        },
      },
      lab.context,
    )
    const done = await lab.runToEnd({ kind: 'stack.deploy', stack, plan: plan.id }, 180_000)
    expect(done.state, formatOperation(done)).toBe('converged')
  }
  const byCli = async (text: string): Promise<void> =>
    void deployByCli(stack, { 'stack.yml': text, 'key.txt': 'hush', 'motd.txt': 'hello' }, '--prune')
  async function deployTwice(
    deploy: (text: string) => Promise<void>,
  ): Promise<{ specs: unknown; restarted: string[] }> {
    await removeStack(stack)
    await deploy(before)
    const first = await tasks()
    await deploy(after)
    const second = await tasks()
    return { specs: specs(), restarted: restarted(first, second) }
  }

  beforeAll(async () => {
    lab = await labApp()
  })
  afterAll(async () => {
    await removeStack(stack)
    await lab.close()
  })

  it('produces the same specs and restarts the same tasks as the Docker CLI', async () => {
    const cli = await deployTwice(byCli)
    const app = await deployTwice(byApp)
    expect(cli.restarted).toEqual(['twice_image', 'twice_many', 'twice_policies', 'twice_settings'])
    expect(app).toEqual(cli)
  })
})
