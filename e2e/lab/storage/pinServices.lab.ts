// Tests on a real swarm that a pin keeps the task, and that a pipeline can still deploy its file afterward.
import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { addressOfNode, hasLab, hostKeyOfNode, lab, labScript } from '#testing/lab/labMachines.ts'
import { testPipeline } from '#testing/stacks/testPipeline.ts'
import { testStack } from '#testing/stacks/testStack.ts'
import { runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const compose = (tag: string) => `version: "3.8"
services:
  db: { image: "registry.lab:5000/web:${tag}", stop_grace_period: 100ms, volumes: ["data:/data"] }
volumes: { data: {} }
`
const shell = (script: string) => labScript('exec', 'node1', 'sh', '-c', script)
const deployWithDocker = (stack: string) =>
  shell(`echo '${compose('1.0')}' | docker stack deploy -c - ${stack}`)
const idOf = (hostname: string) => dockerOn(1, 'node', 'inspect', '-f', '{{.ID}}', hostname)

async function readTask(service: string) {
  let line = ''
  await eventually(() => {
    line = shell(
      `docker service ps -f desired-state=running --format '{{.ID}} {{.Node}} {{.CurrentState}}' ${service}`,
    )
    expect(line).toContain('Running')
  }, 90_000)
  const [id = '', hostname = ''] = line.split(' ')
  return { service, id, hostname }
}

describe.skipIf(!hasLab)('pinning existing services', () => {
  let app: LabApp
  beforeAll(async () => {
    app = await labApp()
  })
  afterAll(() => app.close())

  const pin = (...tasks: { service: string; hostname: string }[]) =>
    runToSuccess(app, {
      kind: 'service.pin',
      pins: tasks.map(({ service, hostname }) => ({ service, node: idOf(hostname) })),
    })

  it('keeps the tasks of services from the Docker CLI and API, also on undo', async () => {
    const Image = 'registry.lab:5000/web:1.0'
    shell(`docker service create -d --name created --mount source=created,target=/data ${Image}`)
    deployWithDocker('cli')
    const Mounts = [{ Type: 'volume', Source: 'bare', Target: '/data' }]
    const bare = JSON.stringify({ Name: 'bare', TaskTemplate: { ContainerSpec: { Image, Mounts } } })
    shell(`curl -sf --unix-socket /var/run/docker.sock --json '${bare}' http://localhost/services/create`)
    const readTasks = () => Promise.all(['created', 'cli_db', 'bare'].map(readTask))
    const tasks = await readTasks()

    const { detail, advice, undo } = await pin(...tasks)
    expect(detail).toBe('Pinned 3 services')
    expect(advice).toMatchObject([{ yaml: expect.stringContaining(`node.hostname==${tasks[1]?.hostname}`) }])
    deployWithDocker('cli')
    await runToSuccess(app, undo ?? expect.unreachable())
    expect(await readTasks()).toEqual(tasks)
  }, 300_000)

  it('lets a pipeline deploy its old file after a return, and after a pin beside a second copy', async () => {
    const { folder, write, run } = testPipeline(`ssh://root@${addressOfNode(1)}`)
    mkdirSync(join(folder, '.ssh'))
    copyFileSync(join(lab, 'id_ed25519'), join(folder, '.ssh/id_ed25519'))
    write('.ssh/known_hosts', [1, 2, 3].map((n) => `${addressOfNode(n)} ${hostKeyOfNode(n)}\n`).join(''))
    const deploy = (tag: string) => {
      write('stack.yml', compose(tag))
      return run(0, 'deploy -c stack.yml ci')
    }
    await deploy('1.0')
    const home = await readTask('ci_db')
    dockerOn(1, 'node', 'update', '--availability', 'drain', home.hostname)
    const expectStrays = (count: number) =>
      eventually(async () => {
        const services = await app.app.handlers.services.list({ connectionId: app.connectionId }, app.context)
        expect(services.find(({ name }) => name === 'ci_db')?.withoutData).toHaveLength(count)
      }, 90_000)
    await expectStrays(1)
    await expect(pin(home)).rejects.toMatchObject({ hint: `Activate ${home.hostname} first.` })
    dockerOn(1, 'node', 'update', '--availability', 'active', home.hostname)
    await pin(home)
    const returned = await readTask('ci_db')
    expect(returned.hostname).toBe(home.hostname)

    const stack = testStack(app.app, app.connectionId, 'ci')
    const revision = (await stack.revisions()).at(-1)?.id ?? ''
    const rollback = await stack.preview({ kind: 'stack.restore', stack: 'ci', revision })
    expect(JSON.stringify(rollback.consequences)).not.toContain('left behind')
    const source = { files: [{ path: 'stack.yml', text: compose('1.0') }], compose: ['stack.yml'] }
    const { findings } = await stack.plan(source)
    expect(findings.map(({ code }) => code)).toContain('plan.pinKept')
    await deploy('1.0')
    const readPin = () =>
      dockerOn(1, 'service', 'inspect', '-f', '{{.Spec.TaskTemplate.Placement.Constraints}}', 'ci_db')
    expect(readPin()).toBe(`[node.hostname==${home.hostname}]`)
    expect(await readTask('ci_db')).toEqual(returned)
    await expectStrays(0)
    dockerOn(1, 'service', 'update', '--constraint-rm', `node.hostname==${home.hostname}`, 'ci_db')
    await deploy('2.0')
    expect(readPin()).toBe('[]')
    const updated = await readTask('ci_db')
    expect(updated.hostname).toBe(home.hostname)

    // The task still has the temporary constraint, so new credentials would replace it.
    mkdirSync(join(folder, '.docker'))
    write('.docker/config.json', JSON.stringify({ auths: { 'registry.lab:5000': { auth: btoa('ci:one') } } }))
    const output = await run(0, 'deploy --json --with-registry-auth -c stack.yml ci')
    expect(await readTask('ci_db')).toEqual(updated)
    expect(output).toContain('plan.credentialsKept')
    const login = {
      connectionId: app.connectionId,
      server: 'registry.lab:5000',
      username: 'ci',
      password: 'two',
    }
    await app.app.handlers.registries.logIn(login, app.context)
    await runToSuccess(app, {
      kind: 'service.image',
      service: 'ci_db',
      image: 'registry.lab:5000/web:2.0',
      withRegistryAuth: true,
    })
    expect((await readTask('ci_db')).hostname).toBe(home.hostname)
  }, 400_000)

  it('relies on Swarm replacing a task if its placement and credentials change together', async () => {
    shell('docker service create -d --name auth --stop-grace-period 100ms registry.lab:5000/web:1.0')
    const before = await readTask('auth')
    const update = (token: string, flags: string) =>
      shell(`mkdir -p /tmp/pin; echo '{"auths":{"registry.lab:5000":{"auth":"${btoa(token)}"}}}' > /tmp/pin/config.json
        docker --config /tmp/pin service update -q --with-registry-auth ${flags} auth`)
    update('ci:one', '')
    expect(await readTask('auth')).toEqual(before)
    update('ci:two', '--constraint-add node.platform.os==linux')
    expect((await readTask('auth')).id).not.toBe(before.id)
  }, 200_000)
})
