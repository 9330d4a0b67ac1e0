import { expect, test } from 'vitest'
import { stackSource, type StackSource } from '#shared/model/swarm/stack.ts'
import { liveFromRequests } from '#testing/compose/deployedObjectsFixture.ts'
import { stackRequests } from '#core/compose/buildDeployRequests.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { duplicateStack } from './duplicateStack.ts'

function deploy(source: StackSource, stack: string) {
  const { file, problems } = loadStack(source)
  if (file === null || problems.some(({ severity }) => severity === 'error'))
    throw new Error(JSON.stringify(problems))
  const requests = stackRequests(file, stack, '1.47')
  const recorded = (['networks', 'secrets', 'configs', 'services'] as const).flatMap((kind) =>
    requests[kind].map((each) => ({
      method: 'POST',
      path: `/${kind}/create`,
      query: {},
      body: 'spec' in each ? each.spec : each.body,
    })),
  )
  return liveFromRequests(recorded, stack)
}

/** Deploys `shop` with these settings for its service `web`, and then its copy `test`. */
function duplicate(web: object, sections: object = {}, isOtherCluster = false) {
  const text = JSON.stringify({
    services: { web: { image: 'nginx', ...web }, db: { image: 'redis' } },
    ...sections,
  })
  const files = [
    { path: 'stack.yml', text },
    { path: 'file', text: 'server shop_db:6379;' },
  ]
  const original = deploy(stackSource.parse({ files, compose: ['stack.yml'] }), 'shop')
  const { source, notes } = duplicateStack(original, { name: 'test', isOtherCluster })
  const live = deploy(source, 'test')
  const spec = live.services.find(({ Spec }) => Spec.Name === 'test_web')?.Spec
  return { live, spec, container: spec?.TaskTemplate.ContainerSpec, text: source.files[0]?.text, notes }
}

test.each([false, true])('gives every volume a new name and no path (other cluster: %s)', (isOther) => {
  const volumes = {
    plain: {},
    fixed: { name: 'plain' },
    outside: { external: true },
    nfs: { driver_opts: { type: 'nfs', o: 'addr=127.0.0.1', device: ':/srv/shop' } },
  }
  const mounts = Object.keys(volumes).map((name) => `${name}:/${name}`)
  const { container, text, notes } = duplicate({ volumes: mounts }, { volumes }, isOther)
  expect(container?.Mounts.map(({ Source }) => Source).sort()).toEqual([
    'test_nfs',
    'test_outside',
    'test_plain',
    'test_plain-2',
  ])
  expect(text).not.toContain('/srv/shop')
  expect(notes).toEqual([expect.stringContaining('test_nfs is a local volume')])
})

test('avoids a name that the original already mounts', () => {
  const { container } = duplicate(
    { volumes: ['data:/a', 'test_data:/b'] },
    { volumes: { data: {}, test_data: { external: true } } },
  )
  expect(container?.Mounts.map(({ Source }) => Source)).toEqual(['test_data-2', 'test_test_data'])
})

test('replaces a bind mount of a volume’s folder', () => {
  const { container } = duplicate({ volumes: ['/var/lib/docker/volumes/shop_data/_data:/a'] })
  expect(container?.Mounts).toMatchObject([{ Type: 'volume', Source: expect.stringMatching(/^test_/) }])
})

test('replaces the host paths that the original writes to, and reports the others', () => {
  const { container, notes } = duplicate({
    volumes: [
      '/srv/shop:/a',
      '/srv/shop/:/b:ro',
      '/var/log/shop:/c',
      '/srv/acme.json:/d.json',
      '/media:/e:ro',
      '/run/app.sock:/f',
      '/etc/localtime:/g',
    ],
  })
  expect(container?.Mounts.map(({ Source }) => Source)).toEqual([
    'test_srv-shop',
    'test_srv-shop',
    'test_var-log-shop',
    '/srv/acme.json.test',
    '/media',
    '/run/app.sock',
    '/etc/localtime',
  ])
  expect(notes.map((note) => /\/\S+/.exec(note)?.[0])).toEqual([
    '/srv/acme.json.test',
    '/media',
    '/run/app.sock',
  ])
})

test.each([
  [false, [0], ['node.hostname == a', 'node.role == worker']],
  [true, [80, 81], ['node.role == worker']],
])('adapts ports and constraints (other cluster: %s)', (isOther, ports, constraints) => {
  const placement = { constraints: ['node.hostname == a', 'node.role == worker'] }
  const { spec } = duplicate({ ports: ['80:80', '81:80'], deploy: { placement } }, {}, isOther)
  expect(spec?.EndpointSpec?.Ports.map(({ PublishedPort }) => PublishedPort)).toEqual(ports)
  expect(spec?.TaskTemplate.Placement?.Constraints).toEqual(constraints)
})

test('renames routers and domains, and drops the labels that describe the original', () => {
  const labels = {
    'traefik.http.routers.a.rule': 'Host(`shop.test`) && Path(`/a`)',
    'traefik.http.routers.a.middlewares': 'zip@swarm,login@file',
    'traefik.http.routers.b.rule': 'Host(`shop.test`) || Path(`/b`)',
    'traefik.tcp.routers.c.rule': 'HostSNI(`*`)',
    'traefik.udp.routers.d.entrypoints': 'dns',
    'traefik.http.middlewares.zip.compress': 'true',
    'traefik.swarm.network': 'shop_default',
    'swarmdeck.app': '{"autoDeploy":true}',
    caddy: 'other.test',
  }
  expect(duplicate({ deploy: { labels } }).spec?.Labels).toEqual({
    'com.docker.stack.image': 'nginx',
    'com.docker.stack.namespace': 'test',
    'traefik.http.routers.test-a.rule': 'Host(`test.shop.test`) && Path(`/a`)',
    'traefik.http.routers.test-a.middlewares': 'test-zip@swarm,login@file',
    'traefik.http.routers.test-b.rule': '(Host(`test.shop.test`)) && (Host(`test.shop.test`) || Path(`/b`))',
    'traefik.tcp.routers.test-c.rule': '(HostSNI(`test.invalid`)) && (HostSNI(`*`))',
    'traefik.http.middlewares.test-zip.compress': 'true',
    'traefik.swarm.network': 'test_default',
    caddy: 'test.other.test',
  })
})

test('points variables and configs at the copy, and keeps passwords out of the file', () => {
  const environment = [
    'A=redis://u:hunter2@shop_db:6379',
    'B=tasks.shop_db shop_db2 me@shop.test',
    'VIRTUAL_HOST=shop.test',
  ]
  const { container, live, text } = duplicate(
    { environment, configs: ['conf'] },
    { configs: { conf: { file: './file', name: 'fixed' } } },
  )
  expect(container?.Env).toEqual([
    'A=redis://u:hunter2@test_db:6379',
    'B=tasks.test_db shop_db2 me@shop.test',
    'VIRTUAL_HOST=test.shop.test',
  ])
  expect(live.configs).toMatchObject([{ Spec: { Name: 'test_fixed', Data: btoa('server test_db:6379;') } }])
  expect(text).not.toContain('hunter2')
})

test('expects a new secret at the same path', () => {
  const { container } = duplicate({ secrets: ['key'] }, { secrets: { key: { file: './file' } } })
  expect(container?.Secrets).toMatchObject([{ SecretName: 'test_key', File: { Name: 'key' } }])
})

test('creates its own networks, and reports a name that is ambiguous on a shared network', () => {
  const { spec, notes, text } = duplicate(
    { networks: { back: {}, proxy: { aliases: ['store'] } } },
    {
      networks: {
        back: { name: 'fixed', ipam: { config: [{ subnet: '10.9.0.0/16' }] } },
        proxy: { external: true },
      },
    },
  )
  expect(spec?.TaskTemplate.Networks).toMatchObject([
    { Target: 'proxy', Aliases: ['web'] },
    { Target: 'test_fixed' },
  ])
  expect(text).not.toContain('subnet')
  expect(notes).toEqual([expect.stringContaining('“web” will reach both stacks')])
})

test('keeps the start order, and runs a migration that a rollback has scaled to 0', () => {
  const labels = { 'swarmdeck.after': 'db:healthy', 'swarmdeck.run-once': 'true' }
  const idle = { image: 'tool', deploy: { replicas: 0, restart_policy: { condition: 'none' }, labels } }
  const web = { image: 'nginx', deploy: { labels: { 'swarmdeck.after': 'migrate:completed' } } }
  const { live, spec } = duplicate(
    {},
    { services: { web, db: { image: 'redis' }, migrate: idle, cron: idle } },
  )
  const find = (name: string) => live.services.find(({ Spec }) => Spec.Name === name)?.Spec
  expect(spec?.Labels).toMatchObject(web.deploy.labels)
  expect(find('test_migrate')).toMatchObject({ Labels: labels })
  expect(find('test_migrate')?.Mode?.Replicated?.Replicas ?? 1).toBe(1)
  expect(find('test_cron')?.Mode).toEqual({ Replicated: { Replicas: 0 } })
})

test.each([
  ['127.0.0.1', false, false],
  ['127.0.0.1', true, true],
  ['10.0.0.5', true, false],
])('copies a relay on %s only if it can listen (other cluster: %s)', (address, isOther, isCopied) => {
  const labels = { 'swarmdeck.relay': 'outer', 'swarmdeck.relay.ports': `${address}:81:db:80` }
  const { spec, notes } = duplicate({ deploy: { labels } }, {}, isOther)
  expect(spec?.Labels).toEqual(isCopied ? expect.objectContaining(labels) : undefined)
  expect(notes).toEqual(isCopied ? [] : [expect.stringContaining(`${address}:81`)])
})

test.each([false, true])('leaves out a project’s domain (other cluster: %s)', (isOther) => {
  const labels = {
    'swarmdeck.domains': 'shop.test',
    'traefik.enable': 'true',
    'traefik.swarm.network': 'traefik',
    'traefik.http.routers.shop_web.rule': 'Host(`shop.test`)',
    'traefik.http.routers.shop_web.priority': '50',
  }
  const routes = { web: { domains: ['shop.test'], port: 80, network: 'traefik', labels } }
  const { spec, notes } = duplicate({}, { 'x-swarmdeck': { origin: 'folder', routes } }, isOther)
  expect(JSON.stringify(spec)).not.toMatch(/traefik|shop\.test/)
  expect(notes).toEqual([expect.stringContaining('The copy does not get shop.test')])
})

test('a copy with data has no jobs, and only its routed services stay on Traefik’s network', () => {
  const networks = ['edge', 'backend']
  const labels = { 'traefik.http.routers.web.rule': 'Host(`shop.test`)', 'traefik.swarm.network': 'edge' }
  const text = JSON.stringify({
    services: {
      web: { image: 'nginx', networks, deploy: { labels } },
      db: { image: 'redis', networks },
      newsletter: { image: 'mailer', networks, deploy: { mode: 'replicated-job' } },
    },
    networks: { edge: { external: true }, backend: { external: true } },
  })
  const original = deploy(stackSource.parse({ files: [{ path: 'a.yml', text }], compose: ['a.yml'] }), 'shop')
  const { source, notes } = duplicateStack(original, { name: 'test', isOtherCluster: false, fill: () => {} })
  const copy = deploy(source, 'test')
  const toName = (target: string) => copy.networks.find(({ Id }) => Id === target)?.Name ?? target
  const attached = copy.services.map(({ Spec }) => [
    Spec.Name,
    Spec.TaskTemplate.Networks.map(({ Target }) => toName(Target)).toSorted(),
  ])
  expect(Object.fromEntries(attached)).toEqual({
    test_db: ['test_backend-private', 'test_edge-private'],
    test_web: ['edge', 'test_backend-private', 'test_edge-private'],
  })
  expect(source.files[0]?.text).toContain('traefik.swarm.network: edge')
  expect(notes.join()).toMatch(/job shop_newsletter.*On the network edge, the copy can also reach/)
})
