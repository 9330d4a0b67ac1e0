// The user's own certificates on the demo swarm. ownCertificates.lab.ts has a real Traefik.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import { personDraft } from '#shared/model/person.ts'
import { listOwnCertificates } from '#shared/network/ownCertificates.ts'
import { PROXY_FILE_LABEL } from '#shared/network/proxyService.ts'
import { createAuthority, type TestLeaf } from '#testing/apps/testCertificates.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { rawService } from '#core/state/read/rawService.ts'
import { warning, type Check } from '../../preflight/check.ts'
import { CHECKS } from '../../preflight/checks.ts'

const { issue } = createAuthority()
const [wildcard, other] = [issue(['*.office.test', 'office.test']), issue(['other.test'])]
const add = ({ chain, key }: TestLeaf) => ({ kind: 'app.addCertificate', certificate: chain, key }) as const
const remove = (secret: string) => ({ kind: 'app.removeCertificate', secret }) as const
const setUp = { kind: 'app.proxy', node: 'demo-node1', email: 'ada@example.test' } as const

let demo: LabApp
const run = (action: ActionInput) => runToSuccess(demo, action)
const setArgs = (to: string[]) =>
  run({ kind: 'service.edit', service: 'traefik', changes: [{ field: 'args', to }] })
beforeAll(startFastClock)
beforeAll(async () => {
  demo = await connectTestApp(
    () => ({ kind: 'demo', nodes: 3, services: 1 }),
    () => [],
  )
})
afterAll(() => demo.close())

async function read() {
  const [client, { connectionId }] = [clientOf(demo), demo]
  const { ID, Spec } = rawService.parse(await client.services.inspect({ connectionId, service: 'traefik' }))
  const all = [
    ...(await client.secrets.list({ connectionId })),
    ...(await client.configs.list({ connectionId })),
  ]
  const args = [...(Spec.TaskTemplate.ContainerSpec?.Args ?? [])]
  return {
    args,
    hasProvider: args.some((arg) => arg.includes('providers.file')),
    names: listOwnCertificates(all, ID).map(({ details }) => details?.names.join()),
    files: all.flatMap(({ labels, name, users }) =>
      PROXY_FILE_LABEL in labels ? `${name}${users.length > 0 ? '' : ' unused'}` : [],
    ),
  }
}

test('refuses without a Traefik that Swarmdeck set up', async () => {
  await expect(demo.run(add(wildcard))).rejects.toThrow('no Traefik that Swarmdeck set up')
  await run(setUp)
})

test('refuses a wrong key and another file provider, and changes nothing', async () => {
  const before = await read()
  await expect(demo.run({ ...add(wildcard), key: other.key })).rejects.toMatchObject({ field: 'key' })
  await setArgs([...before.args, '--providers.file.filename=/own.yml'])
  await expect(demo.run(add(wildcard))).rejects.toThrow('already has a file provider')
  await setArgs(before.args)
  expect(await read()).toEqual(before)
})

test('adds several certificates, records no key, and keeps them through a change of settings', async () => {
  const combined = { kind: 'app.addCertificate', certificate: other.key + other.chain } as const
  const shown = [await demo.preview(add(wildcard)), await run(add(wildcard)), await run(combined)]
  for (const { key } of [wildcard, other]) {
    const line = key.split('\n')[2] ?? ''
    expect(JSON.stringify(shown)).not.toContain(line)
    expect(demo.hasRecorded(line)).toBe(false)
  }
  expect(shown[1]).toMatchObject({ detail: expect.stringContaining('not verified') })
  const before = await read()
  expect(before).toMatchObject({ hasProvider: true, names: ['other.test', '*.office.test,office.test'] })
  await run({ ...setUp, redirect: false })
  expect(await read()).toMatchObject({ hasProvider: true, names: before.names, files: before.files })
})

test('a certificate for the same names replaces the earlier one, also after an interruption', async () => {
  const next = issue(['office.test', '*.office.test'])
  expect(JSON.stringify(await demo.preview(add(next)))).toContain('replaces traefik_wildcard.office.test.crt')
  await demo.stop(await demo.run(add(next)))
  expect((await run(add(next))).undo).toBeNull()
  const { names, files } = await read()
  expect(names).toEqual(['office.test,*.office.test', 'other.test'])
  expect(files).toHaveLength(6)
  await run(remove(files[0] ?? ''))
  expect(await read()).toMatchObject({ hasProvider: true, names: ['other.test'] })
})

test('removing the last certificate leaves nothing', async () => {
  await expect(demo.run(remove('traefik_other.test.key'))).rejects.toMatchObject({ code: 'engine.notFound' })
  await run(remove('traefik_other.test.crt'))
  expect(await read()).toMatchObject({ hasProvider: false, names: [], files: [] })
})

test('a refused update leaves no secret', async () => {
  const refuse: Check = (services) =>
    services.flatMap(({ name, before, after }) =>
      before === after
        ? []
        : { ...warning('plan.test', name, 'Refused', ''), harm: { kind: 'outage', code: 'engine.conflict' } },
    )
  Reflect.set(CHECKS, CHECKS.length, refuse)
  onTestFinished(() => void Reflect.set(CHECKS, 'length', CHECKS.indexOf(refuse)))
  await expect(demo.run(add(other))).rejects.toThrow('Refused')
  expect((await read()).files).toEqual([])
})

test('an operator can add and remove through REST, but a viewer cannot', async () => {
  const { app, context } = demo
  const host = await startTestHost(app.handlers, { people: app.people })
  onTestFinished(() => host.close())
  const body = { certificate: other.chain, key: other.key }
  for (const [role, status, names] of [
    ['viewer', 403, []],
    ['operator', 200, ['other.test']],
  ] as const) {
    const { token } = await app.handlers.people.add(personDraft.parse({ name: role, role }), context)
    const headers = { authorization: `Bearer ${token}` }
    expect(await sendRequest(host, 'POST', '/api/proxy/certificates', body, headers)).toMatchObject({
      status,
    })
    expect((await read()).names).toEqual(names)
    const path = '/api/proxy/certificates/traefik_other.test.crt'
    expect(await sendRequest(host, 'DELETE', path, undefined, headers)).toMatchObject({ status })
  }
  expect((await read()).files).toEqual([])
})
