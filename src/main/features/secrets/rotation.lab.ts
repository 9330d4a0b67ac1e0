// Secret rotation during a network outage, a manager crash, a Swarmdeck crash and a failing service. Each
// time, the rotation either continues, or shows which version each service uses and can be run again.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import { killAmid } from '../../../testing/lab/killAmid.ts'
import { told } from '../../../testing/lab/labApp.ts'
import {
  at,
  freshFolder,
  openLabProgram,
  removeFolder,
  type LabProgram,
} from '../../../testing/lab/raftApp.ts'

const text = (value: string) => ({ from: 'text', text: value }) as const
const version = (name: string) => ({ from: 'version', name }) as const

describe.skipIf(!canStartLab)('a rotation, on the lab', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let program: LabProgram
  let connection = ''

  const docker = async (...words: string[]): Promise<string> =>
    (await lab.exec('node1', 'docker', ...words)).trim()
  /** Avoids node1, which the tests disconnect and kill. */
  const serve = (name: string, secret: string, ...more: string[]): Promise<string> => {
    const place = ['--constraint', 'node.hostname!=node1', '--secret', `source=${secret},target=pw,mode=0400`]
    const pace = ['--stop-grace-period', '100ms', '--update-monitor', '1s', '--restart-delay', '200ms']
    const image = 'registry.lab:5000/web:1.0'
    return docker('service', 'create', '--detach', '--name', name, ...place, ...pace, ...more, image)
  }
  /** Returns `<service> <secret> <target>` for each service, read directly from Docker. */
  const uses = async (...services: string[]): Promise<string[]> => {
    const each = '{{range .Spec.TaskTemplate.ContainerSpec.Secrets}}{{.SecretName}} {{.File.Name}}{{end}}'
    const lines = await docker('service', 'inspect', '--format', `{{.Spec.Name}} ${each}`, ...services)
    return lines.split('\n')
  }
  const secrets = async (prefix: string): Promise<string[]> =>
    (await docker('secret', 'ls', '--filter', `name=${prefix}`, '--format', '{{.Name}}')).split('\n').sort()
  const begin = async (secret: string): Promise<Operation> => {
    await program.ended(connection, { kind: 'secret.create', name: secret, data: text('first') })
    for (const name of ['a', 'b', 'c']) await serve(`${secret}-${name}`, secret)
    const begun = await program.run(connection, { kind: 'secret.rotate', secret, data: text('second') })
    return program.until(begun, at(/^Move .*-b to/))
  }
  const all = (secret: string) => [`${secret}-a`, `${secret}-b`, `${secret}-c`]

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
    program = await openLabProgram(lab, folder)
    connection = await program.connect('node1')
  })
  afterAll(async () => {
    await program?.close()
    await lab?.down()
    removeFolder(folder)
  })

  it.each([
    ['a network outage', 'cut', 'heal'],
    ['a crash of the connected manager', 'kill', 'start'],
  ])('continues after %s', async (_, harm, mend) => {
    const secret = `${harm}pw`
    const begun = await begin(secret)
    await lab.lab(harm, 'node1')
    try {
      await program.until(begun, ({ state }) => state === 'running')
      // Another manager may take over so quickly that the rotation never has to wait.
      await program.until(
        begun,
        ({ state, detail }) => state === 'converged' || detail.startsWith('Waiting for the cluster'),
      )
    } finally {
      await lab.lab(mend, 'node1')
    }
    const done = await program.until(begun, ({ state }) => state !== 'running', 240_000)
    expect(done.state, told(done)).toBe('converged')
    expect(await uses(...all(secret))).toEqual(all(secret).map((name) => `${name} ${secret}_v2 pw`))
    expect(await secrets(secret)).toEqual([secret, `${secret}_v2`])
    await docker('service', 'rm', ...all(secret))
  })

  it('is visible after Swarmdeck is killed, and can be finished', async () => {
    const secret = 'killedpw'
    await program.ended(connection, { kind: 'secret.create', name: secret, data: text('first') })
    for (const name of ['a', 'b', 'c']) await serve(`${secret}-${name}`, secret)
    await program.close()
    await killAmid(lab, folder, { kind: 'secret.rotate', secret, data: text('second') }, 1)
    program = await openLabProgram(lab, folder)
    connection = await program.connect('node1')
    const { actions, secrets: read } = program.app.handlers
    const audit = await actions.audit({ limit: 5 }, program.context)
    expect(audit.find(({ what }) => what === 'secret.rotate')).toMatchObject({ outcome: 'detached' })
    const known = await read.list({ connectionId: connection }, program.context)
    const using = (name: string) =>
      known.find((each) => each.name === name)?.users.map(({ service }) => service)
    expect(using(`${secret}_v2`)).toContain(`${secret}-a`)
    expect(using(secret)).toContain(`${secret}-c`)

    const again = { kind: 'secret.rotate', secret, data: version(`${secret}_v2`) } as const
    const { consequences } = await program.preview(connection, again)
    expect(consequences.map((each) => each.text)).toContainEqual(
      expect.stringMatching(`${secret}-c.*${secret}_v2`),
    )
    const done = await program.ended(connection, again)
    expect(done.state, told(done)).toBe('converged')
    expect(await uses(...all(secret))).toEqual(all(secret).map((name) => `${name} ${secret}_v2 pw`))
    await docker('service', 'rm', ...all(secret))
  })

  it.each([
    ['stops at that service and can be reverted', 'pause', 'pickpw_v2'],
    ['lets Docker roll that service back', 'rollback', 'backpw'],
  ])('to a value that one service cannot use %s', async (_, action, left) => {
    const secret = action === 'pause' ? 'pickpw' : 'backpw'
    await program.ended(connection, { kind: 'secret.create', name: secret, data: text('good') })
    const picky = `sh -c 'grep -q good /run/secrets/pw && exec sleep 9999'`
    // Docker treats the update as successful if the task exits only after the monitor period.
    const policy = ['--update-failure-action', action, '--update-monitor', '5s']
    await serve(`${secret}-a`, secret, '--entrypoint', picky, ...policy)
    await serve(`${secret}-b`, secret)
    const wanted = { kind: 'secret.rotate', secret, data: text('wrong'), keep: 0 } as const
    const ended = await program.ended(connection, wanted)
    expect(ended.state, told(ended)).toBe('failed')
    expect(ended.error?.message).toMatch(new RegExp(`^${secret}-a `))
    expect(ended.error?.message).toContain(`${secret}-b (${secret})`)
    expect(await uses(`${secret}-a`, `${secret}-b`)).toEqual([
      `${secret}-a ${left} pw`,
      `${secret}-b ${secret} pw`,
    ])
    // The old version is kept, so the rotation can be reverted.
    expect(await secrets(secret)).toEqual([secret, `${secret}_v2`])
    const back = await program.ended(connection, { ...wanted, data: version(secret) })
    expect(back.state, told(back)).toBe('converged')
    expect(await uses(`${secret}-a`)).toEqual([`${secret}-a ${secret} pw`])
    expect(await secrets(secret)).toEqual([secret])
    await docker('service', 'rm', `${secret}-a`, `${secret}-b`)
  })
})
