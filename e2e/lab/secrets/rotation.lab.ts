// Tests secret rotation during a network outage, a manager crash, a Swarmdeck crash and a service failure. An
// interrupted rotation must report which version each service uses, and must work when run again.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { Operation } from '#shared/state/operation.ts'
import { createAuthority } from '#testing/apps/testCertificates.ts'
import { READER_IMAGE } from '#core/containers/readSecretValues.ts'
import { killDuringStep } from '#testing/lab/killDuringStep.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import {
  atStep,
  freshFolder,
  startLabInstance,
  removeFolder,
  type LabInstance,
} from '#testing/lab/isolatedLabApp.ts'

const text = (value: string) => ({ from: 'text', text: value }) as const
const version = (name: string) => ({ from: 'version', name }) as const

describe.skipIf(!canStartLab)('a rotation, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connection = ''

  const docker = async (...args: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...args)).trim()
  /** Creates a service that never runs on node1, because the tests disconnect and kill that node. */
  const createService = (name: string, secret: string, ...flags: string[]): Promise<string> => {
    const placement = [
      '--constraint',
      'node.hostname!=node1',
      '--secret',
      `source=${secret},target=pw,mode=0400`,
    ]
    const timing = ['--stop-grace-period', '100ms', '--update-monitor', '1s', '--restart-delay', '200ms']
    const image = 'registry.lab:5000/web:1.0'
    return docker('service', 'create', '--detach', '--name', name, ...placement, ...timing, ...flags, image)
  }
  /** Returns `<service> <secret> <target>` for each service, read directly from Docker. */
  const secretUsage = async (...services: string[]): Promise<string[]> => {
    const each = '{{range .Spec.TaskTemplate.ContainerSpec.Secrets}}{{.SecretName}} {{.File.Name}}{{end}}'
    const lines = await docker('service', 'inspect', '--format', `{{.Spec.Name}} ${each}`, ...services)
    return lines.split('\n')
  }
  const secrets = async (prefix: string): Promise<string[]> =>
    (await docker('secret', 'ls', '--filter', `name=${prefix}`, '--format', '{{.Name}}')).split('\n').sort()
  const startRotation = async (secret: string): Promise<Operation> => {
    await swarmdeck.runToEnd(connection, { kind: 'secret.create', name: secret, data: text('first') })
    for (const name of ['a', 'b', 'c']) await createService(`${secret}-${name}`, secret)
    const started = await swarmdeck.run(connection, { kind: 'secret.rotate', secret, data: text('second') })
    return swarmdeck.until(started, atStep(/^Move .*-b to/))
  }
  const servicesOf = (secret: string) => [`${secret}-a`, `${secret}-b`, `${secret}-c`]

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
  })
  afterAll(async () => {
    await swarmdeck?.close()
    await lab?.down()
    removeFolder(folder)
  })

  it.each([
    ['a network outage', 'cut', 'heal'],
    ['a crash of the connected manager', 'kill', 'start'],
  ])('continues after %s', async (_, fault, recovery) => {
    const secret = `${fault}pw`
    const started = await startRotation(secret)
    await lab.lab(fault, 'node1')
    try {
      await swarmdeck.until(started, ({ state }) => state === 'running')
      // Another manager may take over so quickly that the rotation finishes without ever showing "Waiting for
      // the cluster", so accept `converged` too.
      await swarmdeck.until(
        started,
        ({ state, detail }) => state === 'converged' || detail.startsWith('Waiting for the cluster'),
      )
    } finally {
      await lab.lab(recovery, 'node1')
    }
    const done = await swarmdeck.until(started, ({ state }) => state !== 'running', 240_000)
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(await secretUsage(...servicesOf(secret))).toEqual(
      servicesOf(secret).map((name) => `${name} ${secret}_v2 pw`),
    )
    expect(await secrets(secret)).toEqual([secret, `${secret}_v2`])
    await docker('service', 'rm', ...servicesOf(secret))
  })

  it('is visible after Swarmdeck is killed, and can be finished', async () => {
    const secret = 'killedpw'
    await swarmdeck.runToEnd(connection, { kind: 'secret.create', name: secret, data: text('first') })
    for (const name of ['a', 'b', 'c']) await createService(`${secret}-${name}`, secret)
    await swarmdeck.close()
    await killDuringStep(lab, folder, { kind: 'secret.rotate', secret, data: text('second') }, 1)
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
    const { actions, secrets: read } = swarmdeck.app.handlers
    const audit = await actions.audit({ limit: 5 }, swarmdeck.context)
    expect(audit.find(({ what }) => what === 'secret.rotate')).toMatchObject({ outcome: 'detached' })
    const known = await read.list({ connectionId: connection }, swarmdeck.context)
    const using = (name: string) =>
      known.find((each) => each.name === name)?.users.map(({ service }) => service)
    expect(using(`${secret}_v2`)).toContain(`${secret}-a`)
    expect(using(secret)).toContain(`${secret}-c`)

    const again = { kind: 'secret.rotate', secret, data: version(`${secret}_v2`) } as const
    const { consequences } = await swarmdeck.preview(connection, again)
    expect(consequences.map((each) => each.text)).toContainEqual(
      expect.stringMatching(`${secret}-c.*${secret}_v2`),
    )
    const done = await swarmdeck.runToEnd(connection, again)
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(await secretUsage(...servicesOf(secret))).toEqual(
      servicesOf(secret).map((name) => `${name} ${secret}_v2 pw`),
    )
    await docker('service', 'rm', ...servicesOf(secret))
  })

  it('of a certificate leaves every pair intact if Swarmdeck is killed, and can be reverted', async () => {
    const { issue } = createAuthority()
    const [old, next] = [issue(['shop.test']), issue(['shop.test'])]
    for (const [name, value] of Object.entries({ tls: old.chain, private: old.key }))
      await swarmdeck.runToEnd(connection, { kind: 'secret.create', name, data: text(value) })
    // Only the second service has a task, so the temporary service has to read the old versions afterward.
    await docker('pull', '-q', 'registry.lab:5000/web:1.0')
    await docker('tag', 'registry.lab:5000/web:1.0', READER_IMAGE)
    const services = servicesOf('tls')
    for (const name of services)
      await createService(
        name,
        'tls',
        '--secret',
        'source=private,target=pk',
        '--replicas',
        name === 'tls-b' ? '1' : '0',
      )
    await swarmdeck.close()
    await killDuringStep(
      lab,
      folder,
      { kind: 'secret.rotate', secret: 'tls', data: text(next.chain), key: next.key },
      1,
    )
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
    const listPairs = async () =>
      (await secretUsage(...services)).map((line) =>
        (line.match(/(tls|private)(_v2)?(?= p)/g) ?? []).sort().join(' '),
      )
    await docker('service', 'scale', 'tls-b=0')
    expect(new Set(await listPairs())).toEqual(new Set(['private_v2 tls_v2', 'private tls']))

    const revert = { kind: 'secret.rotate', secret: 'tls_v2', data: version('tls') } as const
    expect((await swarmdeck.preview(connection, revert)).intro).toContain('shop.test')
    const reverted = await swarmdeck.runToEnd(connection, revert)
    expect(reverted.state, formatOperation(reverted)).toBe('converged')
    expect(new Set(await listPairs())).toEqual(new Set(['private tls']))
    await docker('service', 'rm', ...services)
    expect(await docker('service', 'ls', '-q')).toBe('')
  })

  it.each([
    ['stops at that service and can be reverted', 'pause', 'pickpw_v2'],
    ['lets Docker roll that service back', 'rollback', 'backpw'],
  ])('to a value that one service cannot use %s', async (_, action, expectedSecret) => {
    const secret = action === 'pause' ? 'pickpw' : 'backpw'
    await swarmdeck.runToEnd(connection, { kind: 'secret.create', name: secret, data: text('good') })
    const picky = `sh -c 'grep -q good /run/secrets/pw && exec sleep 9999'`
    // The task must exit within the monitor period, or Docker treats the update as successful.
    const policy = ['--update-failure-action', action, '--update-monitor', '5s']
    await createService(`${secret}-a`, secret, '--entrypoint', picky, ...policy)
    await createService(`${secret}-b`, secret)
    const wanted = { kind: 'secret.rotate', secret, data: text('wrong'), keep: 0 } as const
    const ended = await swarmdeck.runToEnd(connection, wanted)
    expect(ended.state, formatOperation(ended)).toBe('failed')
    expect(ended.error?.message).toMatch(new RegExp(`^${secret}-a `))
    expect(ended.error?.message).toContain(`${secret}-b (${secret})`)
    expect(await secretUsage(`${secret}-a`, `${secret}-b`)).toEqual([
      `${secret}-a ${expectedSecret} pw`,
      `${secret}-b ${secret} pw`,
    ])
    // The old version is kept, so the rotation can be reverted.
    expect(await secrets(secret)).toEqual([secret, `${secret}_v2`])
    const back = await swarmdeck.runToEnd(connection, { ...wanted, data: version(secret) })
    expect(back.state, formatOperation(back)).toBe('converged')
    expect(await secretUsage(`${secret}-a`)).toEqual([`${secret}-a ${secret} pw`])
    expect(await secrets(secret)).toEqual([secret])
    await docker('service', 'rm', `${secret}-a`, `${secret}-b`)
  })
})
