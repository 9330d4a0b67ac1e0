// Renews certificates against a fake engine whose services have no tasks, and a real TLS server.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import net from 'node:net'
import tls from 'node:tls'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { TEMPORARY_LABEL } from '#shared/model/swarm/service.ts'
import { toolsWith, type AllTools } from '#testing/actions/actionDepsFixture.ts'
import { createAuthority, type TestLeaf } from '#testing/apps/testCertificates.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import * as secretValues from '#core/containers/readSecretValues.ts'
import { findCertificate } from './pemFiles.ts'
import { planRenewal } from './renewalPlan.ts'
import { renewalPreview } from './renewalPreview.ts'
import { rotateSecretOrConfig } from './rotateSecretOrConfig.ts'
import type { RotateAction } from './rotationPlan.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
const { root, intermediate, issue } = createAuthority()
const names = ['*.example.test', 'example.test']
const [old, next, other] = [issue(names), issue(names), issue(['other.test'])]
const sameKey = issue(names, { keyOf: old })
const pair = { crt: old.chain, key: old.key }

const objectBody = z.looseObject({ Name: z.string(), Data: z.string() })
const references = z.array(z.record(z.string(), z.unknown()))
const specBody = z.looseObject({
  TaskTemplate: z.looseObject({ ContainerSpec: z.looseObject({ Secrets: references, Configs: references }) }),
})
const kindOf = (name: string) => (name.startsWith('config') ? 'config' : 'secret')

/**
 * @param values by name. A name that starts with `config` is a config, and a null value cannot be read.
 * @param mounts the objects of each service
 */
async function createSwarm(
  values: Record<string, string | null>,
  mounts: Record<string, string[]> = { proxy: Object.keys(values) },
  overrides: Partial<AllTools> = {},
) {
  const objects = Object.entries(values).map(([Name, text]) => ({
    ID: Name,
    Spec: { Name, Data: btoa(text ?? '') },
  }))
  const toReferences = (used: string[], kind: string) =>
    used
      .filter((name) => kindOf(name) === kind.toLowerCase())
      .map((name) => ({ [`${kind}ID`]: name, [`${kind}Name`]: name, File: { Name: name, Mode: 292 } }))
  const services = Object.entries(mounts).map(([Name, used]) => ({
    ID: Name,
    Version: { Index: 1 },
    UpdateStatus: { State: 'completed' },
    Spec: specBody.parse({
      Name,
      Labels: Name === 'reader' ? { [TEMPORARY_LABEL]: 'true' } : {},
      Mode: { Replicated: { Replicas: 0 } },
      TaskTemplate: {
        ContainerSpec: { Secrets: toReferences(used, 'Secret'), Configs: toReferences(used, 'Config') },
      },
    }),
  }))
  /** Each update, as the service and the objects that it then has. */
  const updates: string[] = []
  const fake = await fakeEngine(({ method, path, body }) => {
    const [, type, id] = path.split('/')
    if (method === 'DELETE') return { status: 204, body: '' }
    if (id === 'create') {
      const Spec = objectBody.parse(body)
      objects.push({ ID: Spec.Name, Spec })
      return { status: 201, body: { ID: Spec.Name } }
    }
    if (type === 'tasks') return { body: [] }
    const all = type === 'services' ? services : objects.filter(({ ID }) => type === `${kindOf(ID)}s`)
    const service = method === 'POST' && services.find(({ ID }) => ID === id)
    if (!service) return { body: id === undefined ? all : all.find(({ ID }) => ID === id) }
    service.Spec = specBody.parse(body)
    service.Version.Index += 1
    const { Secrets, Configs } = service.Spec.TaskTemplate.ContainerSpec
    const used = [...Configs.map((each) => each['ConfigID']), ...Secrets.map((each) => each['SecretID'])]
    updates.push(`${id}: ${used.map(String).join(' ')}`)
    return { body: {} }
  })
  const valueOf = (name: string) => atob(objects.find(({ ID }) => ID === name)?.Spec.Data ?? '')
  const read = vi.spyOn(secretValues, 'readSecretValues').mockImplementation(async (secrets) => ({
    values: new Map(secrets.filter(({ id }) => values[id] !== null).map(({ id }) => [id, btoa(valueOf(id))])),
    problem: 'No node responded.',
  }))
  onTestFinished(() => {
    read.mockRestore()
    return fake.close()
  })
  const connection = { id: randomUUID(), name: 'test' }
  const tools = toolsWith({ connection, clusterState: async () => sampleState({}), ...overrides })
  const context = { engine: fake.engine, tools, signal }
  async function run(action: RotateAction) {
    const accepted = await rotateSecretOrConfig(action, context)
    if (accepted.follow.kind !== 'steps') throw new Error('no steps')
    const stepTools = { engine: async () => fake.engine, state: () => sampleState({}) }
    let last: StepStatus | undefined
    for await (const status of accepted.follow.run(stepTools, signal)) last = status
    return { ...accepted, last }
  }
  const preview = async (action: RotateAction) =>
    renewalPreview(await planRenewal(action, context), { services: new Map(), facts: new Map() })
  const listWrites = () => fake.requests.filter(({ method }) => method !== 'GET')
  return { context, objects, run, preview, updates, valueOf, read, listWrites }
}

function rotate(name: string, value: string | { version: string }, key?: string): RotateAction {
  const data =
    typeof value === 'string'
      ? ({ from: 'text', text: value } as const)
      : ({ from: 'version', name: value.version } as const)
  const fields = { data, key, keep: 1 }
  return kindOf(name) === 'secret'
    ? { kind: 'secret.rotate', secret: name, ...fields }
    : { kind: 'config.rotate', config: name, ...fields }
}

describe('a renewal', () => {
  it('finds the key by its value, and replaces both in one update per service, as does its undo', async () => {
    const values = { crt: old.chain, crt_key: other.key, private: old.key }
    const swarm = await createSwarm(values, { client: ['crt'], proxy: Object.keys(values) })
    Object.assign(swarm.objects[2]?.Spec ?? {}, { Labels: { team: 'blue' } })
    const { undo, action, commands } = await swarm.run(
      rotate('crt', intermediate + next.certificate, next.key),
    )
    expect(swarm.updates.splice(0)).toEqual(['client: crt_v2', 'proxy: crt_v2 crt_key private_v2'])
    expect(['crt_v2', 'private_v2'].map(swarm.valueOf)).toEqual([next.chain, next.key])
    expect(swarm.objects.at(-1)?.Spec).toMatchObject({ Labels: { team: 'blue' } })
    expect(commands?.at(-1)).toMatch(/source=crt_v2.*source=private_v2.* proxy$/)
    expect(JSON.stringify([undo, action, commands])).not.toContain('BEGIN')

    if (undo?.kind !== 'secret.rotate') throw new Error('no undo')
    await swarm.run(undo)
    expect(swarm.updates).toEqual(['client: crt', 'proxy: crt crt_key private'])
  })

  it('keeps a key that comes with the chain out of a config', async () => {
    const swarm = await createSwarm({ config: old.chain, key: old.key })
    await swarm.run(rotate('config', next.key + next.chain))
    expect(swarm.updates).toEqual(['proxy: config_v2 key_v2'])
    expect(['config_v2', 'key_v2'].map(swarm.valueOf)).toEqual([next.chain, next.key])
  })

  it.each([
    ['a new key', next, next.key],
    ['the same key', sameKey, undefined],
  ])('keeps both in one secret, with %s', async (_, leaf, key) => {
    const swarm = await createSwarm({ both: old.key + old.chain })
    await swarm.run(rotate('both', leaf.chain, key))
    expect(swarm.valueOf('both_v2')).toBe(leaf.chain + leaf.key)
  })

  it('ignores the temporary service with which a preview is reading the secrets', async () => {
    const swarm = await createSwarm(pair, { proxy: ['crt', 'key'], reader: ['crt', 'key'] })
    await swarm.run(rotate('crt', next.chain, next.key))
    expect(swarm.updates).toEqual(['proxy: crt_v2 key_v2'])
  })

  it('needs only the certificate if the key stays', async () => {
    const swarm = await createSwarm(pair)
    await swarm.run(rotate('crt', sameKey.chain))
    expect(swarm.updates).toEqual(['proxy: crt_v2 key'])
  })

  it('cannot switch only the key back, or to a certificate whose key was never created', async () => {
    const swarm = await createSwarm(pair)
    await swarm.run(rotate('crt', next.chain, next.key))
    await expect(swarm.run(rotate('key_v2', { version: 'key' }))).rejects.toThrow('does not match')
    const Spec = { Name: 'crt_v3', Data: btoa(other.chain), Labels: { 'swarmdeck.version-of': 'crt' } }
    swarm.objects.push({ ID: 'crt_v3', Spec })
    await expect(swarm.run(rotate('crt_v2', { version: 'crt_v3' }))).rejects.toThrow('No version of key')
    expect(swarm.updates).toHaveLength(1)
  })

  it('shows the names and dates, and warns about a dropped name and a missing intermediate', async () => {
    const swarm = await createSwarm(pair)
    const listWarnings = async (text: string) =>
      (await swarm.preview(rotate('crt', text))).consequences.filter(({ tone }) =>
        ['bad', 'warn'].includes(tone),
      )
    expect(await listWarnings(sameKey.chain)).toEqual([])
    const narrow = issue(['example.test'], { keyOf: old })
    expect(await listWarnings(narrow.certificate)).toMatchObject([
      { text: expect.stringContaining('no longer cover *.example.test.') },
      { text: expect.stringContaining('intermediate') },
    ])
    expect(await swarm.preview(rotate('crt', narrow.chain))).toMatchObject({
      intro: 'It covers example.test. proxy will restart.',
      settings: { changed: [{ after: expect.stringMatching(/^[\d-]{10} to [\d-]{10}$/) }] },
    })
  })
})

describe('a rotation that would break a pair', () => {
  const renew = rotate('crt', next.chain, next.key)
  const expired = issue(names, { keyOf: old, days: [-9, -1] }).chain
  it.each<[string, RotateAction, string | undefined, RegExp, Parameters<typeof createSwarm>?]>([
    ['only the certificate', rotate('crt', next.chain), 'key', /does not match the current key/],
    ['only the key', rotate('key', next.key), 'data', /does not match the certificate in crt/],
    ['a wrong key', rotate('crt', next.chain, other.key), 'key', /does not match the certificate/],
    ['an expired certificate', rotate('crt', expired), 'certificate', /expired/],
    ['a damaged certificate', rotate('crt', next.certificate.slice(0, -99)), 'certificate', /damaged/],
    ['a key for another value', rotate('key', next.chain, next.key), 'certificate', /No service uses key as/],
    ['a key in a mount', renew, 'key', /No secret holds/, [{ crt: old.chain }]],
    ['a key in a config', renew, 'key', /in the config/, [{ crt: old.chain, config: old.key }]],
    [
      'a key for a config',
      rotate('config', next.chain + next.key),
      'key',
      /No secret/,
      [{ config: old.chain }],
    ],
    ['a key of two certificates', renew, 'key', /also used by the cert/, [{ ...pair, more: sameKey.chain }]],
    [
      'a key of another service',
      renew,
      'key',
      /also used by api/,
      [pair, { proxy: ['crt', 'key'], api: ['key'] }],
    ],
    [
      'an unreadable key',
      rotate('crt', next.chain),
      undefined,
      /key could not be read/,
      [{ ...pair, key: null }],
    ],
  ])('is refused for %s, and changes nothing', async (_, action, field, message, setup = [pair]) => {
    const swarm = await createSwarm(...setup)
    await expect(swarm.run(action)).rejects.toMatchObject({ field, message: expect.stringMatching(message) })
    expect(swarm.listWrites()).toEqual([])
  })

  it('is refused if the key belongs to a stack that the token cannot change', async () => {
    const access = stub<NonNullable<AllTools['caller']['access']>>({
      stacks: stub({ names: new Set(['shop']) }),
    })
    const swarm = await createSwarm(pair, undefined, { caller: { via: 'rest', user: 'ci', access } })
    await expect(swarm.run(renew)).rejects.toMatchObject({ code: 'access.denied' })
  })

  it('can be accepted if the values cannot be read', async () => {
    const swarm = await createSwarm({ ...pair, key: null })
    const { warnings } = await swarm.run({ ...rotate('crt', next.chain), acceptOutage: true })
    expect(warnings).toEqual([expect.stringContaining('not checked')])
  })
})

describe('another rotation', () => {
  it.each([
    ['a password', 'secret'],
    ['a CA bundle', `# Ours\n${intermediate}${root}`],
    ['an SSH key', '-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n-----END OPENSSH PRIVATE KEY-----\n'],
  ])('of %s reads no value, nor does its undo', async (_, text) => {
    const swarm = await createSwarm({ ...pair, value: 'old' })
    await swarm.run(rotate('value', text))
    await swarm.run(rotate('value_v2', { version: 'value' }))
    expect([swarm.valueOf('value_v2'), swarm.read.mock.calls]).toEqual([text, []])
  })

  const toProfile = (leaf: TestLeaf) => `remote vpn\n<cert>\n${leaf.chain}</cert>\n<key>\n${leaf.key}</key>\n`
  it.each([
    ['a signing key', other.key, next.key],
    ['a trusted peer’s certificate', other.chain, `Peer\n${next.chain}`],
    ['a file that embeds a pair', toProfile(other), toProfile(next)],
  ])('of %s stores the value unchanged', async (_, before, text) => {
    const swarm = await createSwarm({ ...pair, value: before })
    await swarm.run(rotate('value', text))
    expect([swarm.valueOf('value_v2'), swarm.updates]).toEqual([text, ['proxy: crt key value_v2']])
  })

  it('reads no value for a viewer’s preview', async () => {
    const swarm = await createSwarm(pair, undefined, { mayReadSecrets: () => false })
    await swarm.preview(rotate('crt', next.chain))
    expect(swarm.read).not.toHaveBeenCalled()
  })
})

describe('the served certificate', () => {
  /** @param served the certificate of each connection. The last one repeats, and null closes the connection. */
  async function renewWith(...served: Array<TestLeaf | null>) {
    const server = net.createServer((socket) => {
      const leaf = served.length > 1 ? served.shift() : served[0]
      if (!leaf) return void socket.destroy()
      new tls.TLSSocket(socket, { isServer: true, cert: leaf.chain, key: leaf.key })
        .on('error', () => {})
        .resume()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const { port } = z.object({ port: z.number() }).parse(server.address())
    const ports = [{ published: port, target: 443, protocol: 'tcp', mode: 'host' } as const]
    const state = sampleState({
      nodes: [sampleNode({ id: 'node' })],
      services: [sampleService({ id: 'proxy', ports })],
      tasks: [sampleTask({ serviceId: 'proxy', nodeId: 'node', phase: 'running' })],
    })
    const host = { ...fakeHost({}), connect: async (_: string, to: number) => net.connect(to, '127.0.0.1') }
    const swarm = await createSwarm(pair, undefined, {
      clusterState: async () => state,
      connectedHost: async () => host,
    })
    return (await swarm.run(rotate('crt', single.chain, single.key))).last
  }
  const single = issue(['example.test'])

  it('is awaited while the proxy starts', async () => {
    expect(await renewWith(old, null, other, single)).toMatchObject({ detail: '1 service uses crt_v2' })
  })

  it('fails the renewal if it is not the new one', async () => {
    await expect(renewWith(old, other)).rejects.toThrow('does not serve the new certificate')
  })

  it.each([
    ['does not respond', [old, null]],
    ['never served the old one', [other]],
  ])('is not verified if the port %s', async (_, served) => {
    expect(await renewWith(...served)).toMatchObject({
      state: 'converged',
      detail: expect.stringMatching(/not verified/),
    })
  })

  it('leads to the secret that holds it', async () => {
    const { context } = await createSwarm({ first: other.chain, ...pair })
    expect(await findCertificate('proxy', old.fingerprint, context)).toMatchObject({ name: 'crt' })
    await expect(findCertificate('proxy', next.fingerprint, context)).rejects.toThrow('No secret or config')
  })
})
