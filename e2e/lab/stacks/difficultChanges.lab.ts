// Tests changes that Docker accepts but cannot finish on its own, on a real swarm.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Operation } from '#shared/state/operation.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { testStack } from '#testing/stacks/testStack.ts'

const WEB = 'registry.lab:5000/web'
const shell = (node: number, script: string): string => labScript('exec', `node${node}`, 'sh', '-c', script)
const listTasks = (service: string): string =>
  dockerOn(
    1,
    'service',
    'ps',
    '-f',
    'desired-state=running',
    '--format',
    '{{.Image}} {{.CurrentState}}',
    service,
  )
const on = (node: number) => ({ placement: { constraints: [`node.hostname==node${node}`] } })

function sourceOf(tag: string, deploy: object = {}, more: object = {}, networks: object = {}) {
  const app = {
    image: `${WEB}:${tag}`,
    stop_grace_period: '100ms',
    deploy: { update_config: { monitor: '1s' }, ...deploy },
    ...more,
  }
  const text = JSON.stringify({ services: { app }, volumes: { data: {} }, networks })
  return { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] }
}

async function converge(running: Promise<Operation>): Promise<Operation> {
  const ended = await running
  expect(ended.state, formatOperation(ended)).toBe('converged')
  return ended
}

describe.skipIf(!hasLab)('difficult changes', { timeout: 240_000 }, () => {
  let lab: LabApp
  const open = (name: string) => testStack(lab.app, lab.connectionId, name)
  beforeAll(async () => {
    lab = await labApp()
  })
  afterAll(() => lab.close())

  it('refuses an image for another processor', async () => {
    shell(
      1,
      `tar -c /etc/passwd | docker import --platform linux/s390x - ${WEB}:other && docker push -q ${WEB}:other`,
    )
    // Docker reports no platform for a single OCI manifest, so publish a list, as BuildKit does.
    shell(
      1,
      `docker manifest create --insecure ${WEB}:other ${WEB}:other && docker manifest push --insecure --purge ${WEB}:other`,
    )
    const stack = open('cpu')
    await converge(stack.deploy(sourceOf('1.0')))
    const update = { kind: 'service.image', service: 'cpu_app', image: `${WEB}:other` } as const
    const refusal = { code: 'image.unresolved', message: expect.stringContaining('built for linux/s390x') }
    expect((await stack.preview(update)).outageRisks).toHaveLength(1)
    await expect(lab.run(update)).rejects.toMatchObject(refusal)
    await expect(stack.deploy(sourceOf('other'))).rejects.toMatchObject(refusal)
    expect(listTasks('cpu_app')).toContain(':1.0 Running')
  })

  it.each([
    ['the same stack', 1, 'old1', /removing the old network/],
    ['another stack with the same subnet', 2, 'new', /Pool overlaps/],
  ])('deploys %s right after docker stack rm', async (_, node, next, obstacle) => {
    const networks = { default: { ipam: { config: [{ subnet: `10.61.${node}.0/24` }] } } }
    const source = sourceOf('1.0', on(node), { stop_grace_period: '30s' }, networks)
    await converge(open(`old${node}`).deploy(source))
    dockerOn(1, 'stack', 'rm', `old${node}`)
    expect(formatOperation(await converge(open(next).deploy(source)))).toMatch(obstacle)
  })

  it.each([
    ['deploy', 8801],
    ['edit', 8802],
  ])('finishes a stuck update after a change to stop-first: %s', async (name, published) => {
    const [stack, service] = [open(name), `${name}_app`]
    const version = (tag: string, order: string) =>
      sourceOf(
        tag,
        { ...on(1), update_config: { order, monitor: '1s' } },
        { ports: [{ target: 80, published, mode: 'host' }], stop_grace_period: '5s' },
      )
    await converge(stack.deploy(version('1.0', 'start-first')))
    const { id: plan } = await stack.plan(version('2.0', 'start-first'))
    const stuck = await lab.run({ kind: 'stack.deploy', stack: name, plan })
    await lab.until(stuck, ({ detail }) => detail.includes(String(published)))
    // Swarm abandons the pending task only if it schedules another task meanwhile.
    shell(1, 'docker service create -d --name busy --restart-delay 1s registry.lab:5000/crash:1.0')
    await converge(
      name === 'deploy'
        ? stack.deploy(version('2.0', 'stop-first'))
        : stack.run({
            kind: 'service.edit',
            service,
            changes: [{ field: 'update.order', to: 'stop-first' }],
          }),
    ).finally(() => dockerOn(1, 'service', 'rm', 'busy'))
    expect(listTasks(service)).toMatch(/^\S+:2.0 Running.*$/)
  })

  it('rolls back after docker service rollback, and offers a constraint that repairs that command', async () => {
    const [stack, service] = [open('back'), 'back_app']
    const update = () =>
      converge(stack.run({ kind: 'service.image', service, image: `${WEB}:2.0`, stackFile: true }))
    await converge(stack.deploy(sourceOf('1.0', {}, { volumes: ['data:/data'] })))
    const { advice } = await update()
    dockerOn(1, 'service', 'rollback', '-d', service)
    await converge(stack.run({ kind: 'service.rollback', service }))
    expect(listTasks(service)).toContain(':1.0 Running')
    expect(await stack.redeploy()).not.toContain(`update ${service}`)

    await converge(stack.run(advice?.[0]?.offer?.action ?? null))
    await update()
    dockerOn(1, 'service', 'rollback', '-d', service)
    await eventually(() => expect(listTasks(service)).toContain(':1.0 Running'), 60_000)
  })

  it('refuses to roll back an update that Docker has rolled back', async () => {
    const [stack, service] = [open('auto'), 'auto_app']
    const deploy = { update_config: { failure_action: 'rollback', monitor: '10s' } }
    await converge(stack.deploy(sourceOf('1.0', deploy, { volumes: ['data:/data'] })))
    await stack.run({ kind: 'service.image', service, image: 'registry.lab:5000/crash:1.0' })
    await eventually(
      () =>
        expect(stack.preview({ kind: 'service.rollback', service })).rejects.toThrow('has the same settings'),
      60_000,
    )
  })

  it('keeps a service running if its new share cannot be mounted', async () => {
    const stack = open('share')
    const withMounts = (mounts: string) => {
      const text = `services:
  web: { image: "registry.lab:5000/web:1.0", stop_grace_period: 100ms, volumes: [${mounts}] }
volumes:
  files: { driver_opts: { type: nfs, o: "addr=127.0.0.1,nfsvers=4", device: ":/missing" } }`
      return { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] }
    }
    await converge(stack.deploy(withMounts('')))
    await expect(stack.deploy(withMounts('files:/files'))).rejects.toMatchObject({
      code: 'volume.mountFailed',
      message: expect.stringContaining('Nothing was changed'),
    })
  })

  it('mounts a new release folder once it has content', async () => {
    const stack = open('site')
    const release = (name: string) => sourceOf('1.0', on(2), { volumes: [`/srv/releases/${name}:/www`] })
    shell(2, 'mkdir -p /srv/releases/41 /srv/releases/42; touch /srv/releases/41/index.html')
    await converge(stack.deploy(release('41')))
    await expect(stack.deploy(release('42'))).rejects.toMatchObject({ code: 'data.atRisk' })
    shell(2, 'touch /srv/releases/42/index.html')
    await converge(stack.deploy(release('42')))
  })
})
