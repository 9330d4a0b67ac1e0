// Exports stacks that the Docker CLI deployed to a real swarm, and checks that redeploying changes nothing.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { readdirSync, readFileSync } from 'node:fs'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import type { Engine } from '#core/docker/engine.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerCli, labConnection, labShell, registry } from '#testing/lab/labConnection.ts'
import { corpusPath } from '#testing/compose/corpus/goldens.ts'
import { exportLive } from '#core/compose/export/readLiveStack.ts'
import { hasLab } from '#testing/lab/labMachines.ts'

const { signal } = new AbortController()
const prefix = 'lab-export'
const stackOf = (name: string): string => `${prefix}-${name}`
/** The sample files that every Docker version can deploy without changes. */
const names = [
  'anchors',
  'commands',
  'environment',
  'healthcheck',
  'kernel',
  'names',
  'restart',
  'volumes',
] as const

const running = `version: "3.8"
services:
  web:
    image: ${registry}/web:1.0
    hostname: "{{.Node.Hostname}}"
    environment: {PRICE: "5 $$", "YES": "no"}
    networks: {default: , back: {aliases: [www]}}
    secrets: [{source: key, mode: 0400}]
    configs: [{source: site, target: /etc/site, mode: 0440}]
    ports: [{target: 80, published: 18080, mode: host}]
    volumes: ["data:/data", {type: tmpfs, target: /run/x, tmpfs: {size: 1048576}}]
    deploy:
      replicas: 1
      labels: {tier: front}
      update_config: {parallelism: 2, order: stop-first, delay: 2s}
      restart_policy: {condition: on-failure, max_attempts: 7}
      resources: {limits: {cpus: "0.5", memory: 64M}}
      placement: {constraints: ["node.role == manager"]}
networks:
  back: {internal: true, attachable: true, ipam: {config: [{subnet: 172.30.9.0/24}]}}
volumes:
  data: {labels: {a: b}}
secrets:
  key: {file: ./key}
configs:
  site: {file: ./site}
`

describe.skipIf(!hasLab)('a stack on a real swarm', () => {
  let connection: ReturnType<typeof labConnection>
  let engine: Engine
  const deployed = new Set<string>()

  beforeAll(async () => {
    connection = labConnection()
    engine = await connection.ready(AbortSignal.timeout(120_000))
    await dockerCli('volume', 'create', 'outside')
  })
  // Remove the stacks, because tasks in a restart loop would keep the nodes busy during the next test.
  afterEach(async () => {
    if (deployed.size > 0) await labShell(`docker stack rm ${[...deployed].join(' ')}; true`)
    deployed.clear()
  })
  afterAll(async () => {
    await labShell(`rm -rf /tmp/${prefix}; docker volume rm outside; true`)
    await connection.close()
  })

  /** Writes the files to the node and deploys `compose` there. */
  async function deploy(
    stack: string,
    files: Readonly<Record<string, Uint8Array>>,
    compose: string,
  ): Promise<void> {
    deployed.add(stack)
    const lines = [`rm -rf /tmp/${prefix}`]
    for (const [path, data] of Object.entries(files)) {
      const at = `/tmp/${prefix}/${path}`
      const text = Buffer.from(data).toString('base64')
      lines.push(`mkdir -p "$(dirname '${at}')" && echo '${text}' | base64 -d > '${at}'`)
    }
    lines.push(
      `cd /tmp/${prefix} && GIVEN=x HOME=/home docker stack deploy --resolve-image never -c ${compose} ${stack}`,
    )
    await labShell(lines.join(' && '))
  }
  const exported = (source: StackSource): Record<string, Uint8Array> =>
    Object.fromEntries(source.files.map(({ path, text, encoding }) => [path, Buffer.from(text, encoding)]))

  /** The stored spec of each service in the stack, sorted by name. */
  async function inspectSpecs(stack: string): Promise<unknown> {
    const ids = (await dockerCli('stack', 'services', '-q', stack)).split('\n').filter((id) => id !== '')
    const services: unknown = JSON.parse(await dockerCli('service', 'inspect', ...ids))
    const specs = Array.isArray(services) ? services.map((each: { Spec: { Name: string } }) => each.Spec) : []
    return specs.toSorted((a, b) => (a.Name < b.Name ? -1 : 1))
  }

  it.each(names)('exports %s to a file that redeploys without changes', async (name) => {
    const stack = stackOf(name)
    const otherFiles = readdirSync(corpusPath('good', 'files'))
    await deploy(
      stack,
      Object.fromEntries([
        [`${name}.yml`, readFileSync(corpusPath('good', `${name}.yml`))],
        ...otherFiles.map((file) => [`files/${file}`, readFileSync(corpusPath('good', `files/${file}`))]),
      ]),
      `${name}.yml`,
    )
    const before = await inspectSpecs(stack)
    const { source } = await exportLive(engine, { stack }, signal)
    // The CLI fails if Docker is still updating a newly created service, so retry.
    await eventually(() => deploy(stack, exported(source), 'docker-compose.yml'))
    expect(await inspectSpecs(stack)).toEqual(before)
  })

  it('keeps running tasks, networks, secrets and configs when the export is redeployed', async () => {
    const stack = stackOf('running')
    await deploy(
      stack,
      { 'stack.yml': Buffer.from(running), key: Buffer.from('k'), site: Buffer.from('s') },
      'stack.yml',
    )
    await eventually(async () => {
      const format = '{{.CurrentState}} {{.Error}}'
      const seen = await dockerCli('service', 'ps', '--no-trunc', '--format', format, `${stack}_web`)
      expect(seen).toMatch(/^Running/m)
    })
    const before = await inspectSpecs(stack)
    const tasks = await dockerCli('service', 'ps', '-q', `${stack}_web`)
    const { source, notes } = await exportLive(engine, { stack }, signal)
    expect(source.files.find(({ path }) => path === 'configs/site')?.text).toBe('s')
    expect(source.files[0]?.text).toContain('- subnet: 172.30.9.0/24')
    expect(notes.join('\n')).toContain(`${stack}_key`)
    await deploy(stack, exported(source), 'docker-compose.yml')
    expect(await inspectSpecs(stack)).toEqual(before)
    expect(await dockerCli('service', 'ps', '-q', `${stack}_web`)).toBe(tasks)

    const singleService = await exportLive(engine, { service: `${stack}_web` }, signal)
    expect(singleService.source.files[0]?.text).toBe(source.files[0]?.text)
  })

  it('rejects an unknown stack or service', async () => {
    await expect(exportLive(engine, { stack: 'nowhere' }, signal)).rejects.toMatchObject({
      code: 'engine.notFound',
    })
    await expect(exportLive(engine, { service: 'nowhere' }, signal)).rejects.toMatchObject({
      code: 'engine.notFound',
    })
    await expect(exportLive(engine, {}, signal)).rejects.toMatchObject({ code: 'input.invalid' })
  })
})
