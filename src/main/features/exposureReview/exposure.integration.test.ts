import { expect, onTestFinished, test } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { findServiceExposures, toExposedService } from '#shared/state/serviceExposure.ts'
import { testApp } from '#testing/appFixture.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { sampleNetwork, sampleNode, sampleService } from '#testing/shared/samples.ts'
import { findNodeExposures, findUnencryptedOverlays } from './clusterFindings.ts'

const socket = { Mounts: [{ Type: 'bind', Source: '/var/run/docker.sock', ReadOnly: true }] }
const password = { Env: ['POSTGRES_PASSWORD=hunter2'] }

test.each([
  ['postgres:15', 5433, {}, ['databasePort true']],
  ['acme/custom', 3306, {}, ['databasePort true']],
  ['oliver006/redis_exporter', 9121, {}, []],
  ['portainer/portainer-ce', 9000, socket, ['dockerSocket true']],
  ['portainer/agent', null, socket, []],
  ['traefik:v3', 80, socket, ['dockerSocket false']],
  ['influxdb:2.7', 8086, {}, ['databasePort true']],
  ['neo4j:5', 7687, {}, ['databasePort true']],
  ['acme/files', 80, { Mounts: [{ Type: 'bind', Source: '/' }] }, ['dockerSocket true']],
  ['prom/node-exporter', 9100, { Mounts: [{ Type: 'bind', Source: '/', ReadOnly: true }] }, []],
  ['traefik:v3', 8080, { Args: ['--api.insecure=true'] }, ['traefikApi true']],
  ['traefik:v3', 80, { Args: ['--api.insecure=true'] }, []],
  ['traefik:v3', 8080, { Args: ['--api.insecure=false'] }, []],
  [
    'traefik',
    81,
    { Env: ['TRAEFIK_API_INSECURE=true', 'TRAEFIK_ENTRYPOINTS_TRAEFIK_ADDRESS=:81'] },
    ['traefikApi true'],
  ],
  ['mirror.test:5000/postgres:15@sha256:ab', null, password, ['plainPassword false']],
  ['acme/postgres', null, password, []],
])('reviews %s with port %s', (Image, TargetPort, container, expected) => {
  const found = findServiceExposures(
    toExposedService('app', {
      TaskTemplate: { ContainerSpec: { Image, ...container } },
      EndpointSpec: { Ports: TargetPort === null ? [] : [{ TargetPort }] },
    }),
  )
  expect(found.map(({ kind, serious }) => `${kind} ${serious}`)).toEqual(expected)
  expect(JSON.stringify(found)).not.toContain('hunter2')
})

const nodesAt = (...addresses: string[]) =>
  addresses.map((address) => sampleNode({ id: address, address, manager: null }))
const byId = <T extends { id: string }>(items: T[]) => new Map(items.map((item) => [item.id, item]))

test.each([
  [['10.0.0.1', '203.0.113.2'], false, 1],
  [['10.0.0.1', '203.0.113.2'], true, 0],
  [['10.0.0.1', '100.64.0.2', 'fd00::3'], false, 0],
  [['203.0.113.2'], false, 0],
])('reviews an overlay between %j (encrypted: %s)', (addresses, encrypted, count) => {
  const networks = byId([sampleNetwork({ id: 'net', driver: 'overlay', encrypted })])
  const services = byId([sampleService({ networks: ['net'] })])
  expect(findUnencryptedOverlays({ nodes: byId(nodesAt(...addresses)), networks, services })).toHaveLength(
    count,
  )
})

test('reports a node that the port rules do not cover', () => {
  const result = { ports: { open: [], allowed: ['10.0.0.1', '10.0.1.0/24'] }, access: null, problem: null }
  expect(
    findNodeExposures(nodesAt('10.0.0.1', '10.0.1.2', '10.0.2.3'), new Map([['10.0.0.1', result]])),
  ).toMatchObject([{ kind: 'outdatedRules', subjects: ['10.0.0.1 10.0.2.3'] }])
})

test.each([
  ['28.5.2', 'host', ['ipv6Ports']],
  ['29.7.2', 'ingress', []],
  ['29.8.0', 'ingress', ['ipv6Ports']],
] as const)('reviews IPv6 on Docker %s for a port in %s mode', (engineVersion, mode, expected) => {
  const result = {
    ports: { open: [], allowed: null, isOpenOnlyOnIpv6: () => true },
    access: null,
    problem: null,
  }
  const found = findNodeExposures([sampleNode({ id: 'n', engineVersion })], new Map([['n', result]]), [
    { published: 8080, target: 80, protocol: 'tcp', mode },
  ])
  expect(found.map(({ kind }) => kind)).toEqual(expected)
})

test('offers to install an SSH key only on nodes where Swarmdeck does not use one', () => {
  const access = { acceptsPasswords: true, plainTcp: [] }
  const findAction = (...usesKeys: boolean[]) =>
    findNodeExposures(
      nodesAt('0', '1'),
      new Map(
        usesKeys.map((usesKey, index) => [`${index}`, { ports: null, access, usesKey, problem: null }]),
      ),
    )[0]?.action
  expect(findAction(true, true)).toBeNull()
  expect(findAction(true, false)?.action).toMatchObject({ nodes: ['1'] })
})

test('a dismissed finding can be restored, reappears if it affects more resources, and is fixed by its action', async () => {
  const app = await testApp()
  const host = await startTestHost(app.handlers)
  onTestFinished(async () => {
    await host.close()
    await app.close()
  })
  const client = localClient(contract, app.handlers, app.context.caller)
  const { id: connectionId } = await client.connections.openDemo(undefined)
  const find = async () =>
    (await client.exposure.review({ connectionId })).findings.find(({ kind }) => kind === 'databasePort')
  const publish = (...ports: Array<number | null>) => {
    const to = ports.map((published) => ({ published, target: published ?? 6380 }))
    return client.actions.run({
      connectionId,
      action: { kind: 'service.edit', service: 'shop_cache', changes: [{ field: 'ports', to }] },
    })
  }
  const timeout = 20_000
  await publish(6379)
  await expect.poll(find, { timeout }).toMatchObject({ dismissed: false })
  const path = `/api/swarm/exposure/${(await find())?.id}`
  for (const verb of ['dismiss', 'restore', 'dismiss']) {
    await sendRequest(host, 'POST', `${path}/${verb}`, {})
    expect(await find()).toMatchObject({ dismissed: verb === 'dismiss' })
  }
  expect(await sendRequest(host, 'POST', `${path}x/dismiss`, {})).toMatchObject({ status: 404 })

  await publish(6379, null)
  await expect.poll(find, { timeout }).toMatchObject({ dismissed: false })
  await client.actions.run({ connectionId, action: (await find())!.action!.action })
  await expect.poll(find, { timeout }).toBeUndefined()
}, 90_000)
