// Domains on a simulated swarm. domains.lab.ts covers Traefik and its certificates.
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { compareSync } from 'bcryptjs'
import Docker from 'dockerode'
import { startDemoEngine } from '../../demo/engine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'

vi.setConfig({ testTimeout: 60_000 })
beforeAll(startFastClock)

const web = (more = 'ports: ["8080:80"]', tag = '1.27') =>
  `web: { image: "nginx:${tag}", restart: always, ${more} }`
const EMAIL = '--email ops@shop.test'

async function start(...services: string[]) {
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  onTestFinished(() => demo.close())
  const docker = new Docker({ socketPath: demo.socketPath })
  const env: Record<string, string> = {
    DOCKER_HOST: `unix://${demo.socketPath}`,
    SWARMDECK_SITE_CHECKS: 'off',
  }
  /** Each command runs in a new clone. */
  const run = async (code: number, line: string, changed = services, name = 'shop') => {
    const files = { 'compose.yaml': `services:\n${changed.map((each) => `  ${each}\n`).join('')}` }
    const { out, err, ...result } = await createProjectFolder(name, files, { env }).run(line)
    expect(result.code, out + err).toBe(code)
    return out + err
  }
  async function inspect(name = 'shop_web') {
    const [{ Spec } = expect.fail(name)] = await docker.listServices({ filters: { name: [name] } })
    const { Labels = {}, EndpointSpec, TaskTemplate } = Spec ?? {}
    return {
      rule: Labels[`traefik.http.routers.${name}.rule`],
      port: Labels[`traefik.http.services.${name}.loadbalancer.server.port`],
      published: EndpointSpec?.Ports?.map((each) => each.PublishedPort) ?? [],
      aliases: TaskTemplate?.Networks?.map((each) => each.Aliases?.join() ?? ''),
    }
  }
  const listServices = async () =>
    (await docker.listServices()).map(({ Spec }) => Spec?.Name ?? '').toSorted()
  const readLabels = async (name: string) =>
    (await docker.listServices({ filters: { name: [name] } }))[0]?.Spec?.Labels ?? {}
  return { run, inspect, listServices, readLabels, docker, env }
}

test('sets up Traefik, closes the port, and keeps the domain until it is removed', async () => {
  const { run, inspect, listServices } = await start(web())
  await run(0, 'up')
  expect(await run(1, 'up --domain web=shop.test')).toContain('pass --email')
  expect(await run(0, `up --domain web=shop.test ${EMAIL} --dry-run`)).toMatch(/Traefik will start on/)
  expect(await listServices()).toEqual(['shop_web'])
  const output = await run(0, `up --domain web=Shop.test ${EMAIL}`)
  expect(output).toMatch(/port 80 of web, which is then no longer published[^]*X-Forwarded-Proto/)
  expect(output).toMatch(/is live at https:\/\/shop.test\/?\n/)
  expect(output).not.toMatch(/routing mesh|Warning|labels/)
  const routed = { rule: 'Host(`shop.test`)', port: '80', published: [], aliases: ['web', ''] }
  expect([await inspect(), await listServices()]).toEqual([routed, ['shop_web', 'traefik']])

  expect(await run(0, 'up')).toMatch(/^shop on .*\nNo changes/)
  await run(0, 'up', [web('ports: ["8080:8000"]', '1.28')])
  expect(await inspect()).toEqual({ ...routed, port: '8000' })
  await run(0, 'rollback shop 1')
  expect(await inspect()).toEqual(routed)
  await run(0, 'up --domain web=a.test,b.test --domain web=c.test')
  expect((await inspect()).rule).toBe('Host(`a.test`) || Host(`b.test`) || Host(`c.test`)')
  expect(await run(0, 'up --domain web=none')).toContain('port 80 will be published again')
  expect(await inspect()).toEqual({ published: [8080], aliases: ['web'] })
})

test('starts Traefik after the service has given up port 80', async () => {
  const { run, inspect } = await start(web('ports: ["80:80"]'))
  await run(0, 'up')
  expect(await run(0, `up --domain web=shop.test ${EMAIL}`)).toMatch(/web updated[^]*Traefik/)
  expect((await inspect()).published).toEqual([])
})

test('closes the service’s port 443, and accepts dnsrr with a port that the domain closes', async () => {
  const { run, inspect } = await start(web('ports: ["80:80", "443:443"], deploy: { endpoint_mode: dnsrr }'))
  expect(await run(1, 'up')).toContain('only in host mode')
  expect(await run(0, `up --domain web=shop.test ${EMAIL}`)).toContain('will no longer publish port 443')
  expect(await inspect()).toMatchObject({ port: '80', published: [] })
  expect(await run(0, 'up')).not.toContain('Warning')
})

test('gives several services their domains, and moves one', async () => {
  const admin = 'admin: { image: "nginx:1.27", expose: [9000] }'
  const { run, inspect } = await start(web('ports: ["127.0.0.1:8080:80"]'), admin)
  const output = await run(0, `up --domain web=shop.test --domain admin=admin.test ${EMAIL}`)
  expect(output).not.toContain('Warning')
  expect([(await inspect()).port, (await inspect('shop_admin')).port]).toEqual(['80', '9000'])
  await run(0, 'up --domain admin:81=shop.test')
  expect((await inspect()).rule).toBeUndefined()
  await run(0, 'up')
  expect(await inspect('shop_admin')).toMatchObject({ rule: 'Host(`shop.test`)', port: '81' })
  expect(await run(0, 'up --prune', [web()])).toMatch(/shop.test will not work[^]*--domain SERVICE=none/)
})

const api = 'api: { image: "nginx:1.27", restart: always, ports: ["9000:9000"] }'
const LOGIN_LABEL = 'traefik.http.middlewares.shop_api-login.basicauth.users'

test('two services share a domain, and a path outranks a longer rule', async () => {
  const { run, inspect, readLabels } = await start(web(), api)
  const readPriority = async () => (await readLabels('shop_api'))['traefik.http.routers.shop_api.priority']
  await run(0, `up --domain web=shop.test ${EMAIL}`)
  expect(await run(0, 'up --domain api=shop.test/api')).toContain('route shop.test/api to port 9000 of api')
  expect([(await inspect()).rule, await readPriority()]).toEqual(['Host(`shop.test`)', undefined])
  const output = await run(
    0,
    'up --domain web=shop.test,www.shop.test --choose services.web.address.redirect=on',
  )
  expect(output).toContain('The other domains redirect to shop.test.')
  expect(output).not.toContain('Warning')
  expect(await readPriority()).toBe(String(Number((await inspect()).rule?.length) + 1))
  expect(await run(0, 'up')).toContain('No changes')
  await run(0, 'up --domain api=shop.test/')
  expect((await inspect()).rule).toBe('Host(`www.shop.test`)')
  expect(Object.keys(await readLabels('shop_web')).join()).not.toContain('redirect')
})

test('keeps a password and headers, stores only the hash, and warns before a password is lost', async () => {
  const { run, readLabels, docker, env } = await start(web(), api)
  const protect = 'up --choose services.api.address.user=mia'
  env['SWARMDECK_SITE_PASSWORD'] = 'open$esame'
  const first = await run(
    0,
    `${protect} --domain api=shop.test --choose services.api.address.header=X-A:b:c ${EMAIL}`,
  )
  expect(first).toContain('Visitors must sign in as mia. Responses get X-A.')
  const labels = await readLabels('shop_api')
  expect(labels['traefik.http.middlewares.shop_api-headers.headers.customresponseheaders.X-A']).toBe('b:c')
  expect(compareSync('open$esame', labels[LOGIN_LABEL]?.replace('mia:', '') ?? '')).toBe(true)
  expect(await run(0, protect)).toContain('No changes')
  env['SWARMDECK_SITE_PASSWORD'] = 'second'
  expect(await run(0, `${protect} --dry-run --json`)).not.toMatch(/second|\$2b\$/)
  delete env['SWARMDECK_SITE_PASSWORD']
  await run(0, 'up', [web(undefined, '1.28'), api])
  await run(0, 'rollback shop 1')
  await run(0, 'up --domain api=shop.test')
  expect(await readLabels('shop_api')).toEqual(labels)

  const opened = /Warning: shop.test(\/web)? will no longer ask for a password/
  for (const flag of [
    '--domain web=shop.test',
    '--domain web=shop.test/web',
    '--choose services.api.address.user=none',
  ])
    expect(await run(0, `up ${flag} --dry-run`)).toMatch(opened)
  expect(await run(0, 'up --domain web=www.shop.test --dry-run')).not.toContain('Warning')
  expect(await run(0, 'up --domain api=none --dry-run')).toMatch(
    /Warning: .*published again, without a password/,
  )

  // Without Traefik, a new password must not look as if it were in force.
  await docker.getService('traefik').remove()
  env['SWARMDECK_SITE_PASSWORD'] = 'second'
  expect(await run(1, protect)).toContain('A domain needs the Traefik reverse proxy')
})

test.each([
  [[web(), 'caddy: { image: caddy, ports: ["443:443"] }'], 'web=shop.test', /has its own proxy: caddy/],
  [
    [web('labels: { traefik.http.routers.a.rule: "Host(`a.test`)" }')],
    'web:80=shop.test',
    /own Traefik labels/,
  ],
  [[web('network_mode: host')], 'web:80=shop.test', /uses the node’s network/],
  [[web('init: true')], 'web=shop.test', /port of web is unknown/],
  [[web()], 'wob=shop.test', /no service wob/],
  [[web()], 'shop.test', /needs a service and a domain/],
  [[web()], 'web=https://shop.test', /Enter a domain/],
  [[web()], 'web=a`)||Host(`b.test', /Enter a domain/],
  [[web()], 'web:0=shop.test', /--domain/],
  [[web()], 'web=shop.test/a,www.shop.test', /need the same path/],
  [[web()], 'web=shop.test/a`b', /The path/],
  [
    [web()],
    'web=shop.test --choose services.web.address.user=mia',
    /password for mia[^]*SWARMDECK_SITE_PASSWORD/,
  ],
  [[web()], 'web=shop.test --choose services.web.address.redirect=on', /needs a second domain/],
  [[web()], 'web=shop.test --choose services.web.address.password=x', /are user=NAME/],
  [
    [web(), web().replace('web', 'b')],
    'web=shop.test --choose services.b.address.header=A:b',
    /b has no domain/,
  ],
  [[web(), web('expose: [80]').replace('web', 'b')], 'web=shop.test --domain b=shop.test', /already has/],
])('refuses %j with --domain %s', async (services, flag, message) => {
  const { run, listServices } = await start(...services)
  expect(await run(1, `up --domain ${flag} ${EMAIL}`)).toMatch(message)
  expect(await listServices()).toEqual([])
})

test('refuses another stack’s domain, and a port that another stack holds', async () => {
  const { run, docker } = await start(web())
  await run(0, 'up', [web('ports: ["80:80"]')], 'old')
  expect(await run(1, `up --domain web=shop.test ${EMAIL}`)).toContain('Service old_web uses port 80')
  await run(0, `up --domain web=shop.test ${EMAIL}`, [web('ports: ["80:80"]')], 'old')
  expect(await run(1, 'up --domain web=shop.test')).toContain('old_web already has the domain shop.test')
  await run(0, 'up --domain web=other.test')

  // Without Traefik, other changes still deploy, and `--email` sets it up again.
  await docker.getService('traefik').remove()
  expect(await run(0, 'up', [web(undefined, '1.28')])).toMatch(/Warning: A domain needs/)
  expect(await run(0, `up ${EMAIL}`, [web(undefined, '1.28')])).toContain('Traefik')
  await docker.getService('traefik').inspect()
})

const ownTraefik = 'proxy: { image: "traefik:v3.7", command: ["--providers.swarm=true"] }'
const db = 'db: { image: "nginx:1.27", restart: always }'

test('does not join a network on which another project has one of its names', async () => {
  const { run } = await start(web(), db)
  await run(0, 'up', [ownTraefik, db, web('')], 'api')
  expect(await run(1, 'up --domain web=shop.test')).toMatch(/network api_default, “db” is api_db/)
  // Both projects have a `web`, but a service does not call itself.
  const renamed = [web(), db.replace('db:', 'shopdb:')]
  expect(await run(0, 'up --domain web=shop.test', renamed)).toContain('Traefik’s network api_default')
})

test('a route stays with its Traefik, and a new route prefers the managed one', async () => {
  const { run, docker } = await start(web())
  const readNetwork = async (name: string): Promise<unknown> =>
    (await docker.getService(name).inspect()).Spec.Labels['traefik.swarm.network']
  await run(0, `up --domain web=shop.test ${EMAIL}`)
  const managed = await readNetwork('shop_web')
  const { Spec: traefik } = await docker.getService('traefik').inspect()
  await docker.getService('traefik').remove()
  await run(0, 'up', [ownTraefik], 'api')
  await run(0, 'up --domain web=old.test', [web('expose: [80]')], 'old')
  await docker.createService(traefik)

  expect(await run(0, 'up')).toContain('No changes')
  expect(await run(0, 'up', [web('expose: [80]')], 'old')).toContain('No changes')
  await run(0, 'up --domain web=new.test', [web('expose: [80]')], 'new')
  expect([await readNetwork('old_web'), await readNetwork('new_web')]).toEqual(['api_default', managed])
})

const postgres = 'store: { image: "postgres:17", restart: always }'

test.each([postgres, 'store: { image: "rabbitmq:4", restart: always }'])(
  'does not join another project’s network with %s, until Traefik has its own',
  async (store) => {
    const { run, inspect } = await start(web())
    await run(0, 'up', [ownTraefik, store], 'api')
    await run(0, 'up')
    const refusal = /shop_web would join api_default[^]*api_store[^]*Give Traefik a network of its own/
    expect(await run(1, 'up --domain web=shop.test')).toMatch(refusal)
    expect(await inspect()).toEqual({ published: [8080], aliases: ['web'] })

    // Traefik stays on the project's network too, to reach the project's sites.
    const edge = ownTraefik.replace(
      '"] }',
      '", "--providers.swarm.network=api_edge"], networks: [default, edge] }',
    )
    await run(0, 'up', [edge, `${store}\nnetworks: { edge: {} }`], 'api')
    expect(await run(0, 'up --domain web=shop.test')).toContain('Traefik’s network api_edge')
  },
)

test('joins a proxy stack’s network, and a route stays when the stack gets a database', async () => {
  const { run } = await start(web())
  await run(0, 'up', [ownTraefik, 'site: { image: "nginx:1.27" }'], 'proxy')
  expect(await run(0, 'up --domain web=shop.test')).toContain('Traefik’s network proxy_default')
  await run(0, 'up', [ownTraefik, 'site: { image: "nginx:1.27" }', postgres], 'proxy')
  expect(await run(0, 'up --domain web=new.test', [web(undefined, '1.28')])).not.toContain('proxy_store')
  // The file asks for the network, with or without a domain.
  const listed = `${web('expose: [80], networks: [proxy_default]')}\nnetworks: { proxy_default: { external: true } }`
  await run(0, 'up --domain web=blog.test', [listed], 'blog')
})

test('joins the project’s own network, and a network that no stack owns, although each has a database', async () => {
  const { run, docker } = await start(web())
  await docker.createNetwork({ Name: 'public', Driver: 'overlay' })
  const TaskTemplate = (Image: string, Args: string[] = []) => ({
    ContainerSpec: { Image, Args },
    Networks: [{ Target: 'public' }],
  })
  await docker.createService({ Name: 'cache', TaskTemplate: TaskTemplate('redis:8') })
  await docker.createService({
    Name: 'edge',
    TaskTemplate: TaskTemplate('traefik:v3.7', ['--providers.swarm=true']),
  })
  expect(await run(0, 'up --domain web=shop.test')).toContain('Traefik’s network public')

  await docker.getService('edge').remove()
  await run(0, 'up', [ownTraefik, postgres], 'api')
  await run(0, 'up --domain web=api.test', [ownTraefik, postgres, web('expose: [80]')], 'api')
})
