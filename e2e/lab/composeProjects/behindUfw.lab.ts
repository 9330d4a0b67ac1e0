// Converts projects on a server with ufw, and follows each plan's advice.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { ProjectServer } from '#testing/compose/projectServer.ts'
import { STOP, WEB } from '#testing/compose/sampleProjects.ts'
import { connectTestApp, type LabApp } from '#testing/lab/labApp.ts'
import { importNginx, pipeToLab } from '#testing/lab/substituteImages.ts'

const projectOf = (name: string, settings: string, others = '') => ({
  name,
  files: { 'compose.yaml': `services:\n  web: { image: "${WEB}", ${STOP}, ${settings} }\n${others}` },
  probes: [],
})

describe.skipIf(!canStartLab)('a conversion behind ufw', { timeout: 300_000 }, () => {
  let lab: FreshLab
  let swarmdeck: LabApp
  let server: ProjectServer
  let address = ''
  const fromOutside = (port: number) =>
    fetch(`http://${address}:${port}`, { signal: AbortSignal.timeout(3000) }).then(
      async (response) => (await response.text()).trim(),
      () => 'blocked',
    )
  const fromNeighbor = (port: number) =>
    server.sh(
      `timeout 5 docker exec $(docker ps -qf name=monitor_web) wget -qO- ${address}:${port} || echo blocked`,
    )

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1, system: 'server' })
    address = lab.address('node1')
    importNginx(pipeToLab(lab, 'node1'))
    swarmdeck = await connectTestApp(
      () => lab.ssh('node1', 'admin'),
      () => [],
    )
    const run = (node: string | null, command: readonly string[]) => lab.exec(node ?? 'node1', ...command)
    server = new ProjectServer(swarmdeck, { addresses: ['node1'], clientAddress: '', run }, 200_000)
  }, 600_000)
  afterAll(async () => {
    await swarmdeck?.close()
    await lab?.down()
  })

  it('stops until neighbors and outside clients can connect as before', async () => {
    const monitor = projectOf('monitor', 'ports: ["127.0.0.1:8090:80"]')
    const app = projectOf('app', `ports: ["8394:80", "${address}:8096:80"]`)
    for (const project of [monitor, app]) await server.start(project)
    await server.convert(monitor)
    // Engine 29 no longer has these rules, which keep a container from using the published ports of other bridges.
    await server.sh(`iptables -t nat -S DOCKER | sed -n 's/^-A\\(.* -j RETURN\\)$/-D\\1/p' | xargs -rL1 iptables -t nat
      iptables -F DOCKER-ISOLATION-STAGE-1 || true`)
    const probe = () => Promise.all([8394, 8096].flatMap((port) => [fromOutside(port), fromNeighbor(port)]))
    expect(await probe()).toEqual(Array(4).fill('web 1.0'))

    const stopped = await server.plan(app)
    await expect(server.deploy(stopped)).rejects.toMatchObject({ code: 'engine.conflict' })
    expect(await server.listComposeContainers(app)).not.toBe('')
    const commands = stopped.outageRisks?.flatMap(({ detail }) => detail.match(/(?<=“).*(?=”)/g) ?? []) ?? []
    expect(commands).toHaveLength(2)
    for (const command of commands) await server.sh(command)
    await server.convert({ ...app, warnings: ['compose.portAddress'] })
    expect(await probe()).toEqual(Array(4).fill('web 1.0'))

    // The stop was no false alarm.
    for (const command of commands) await server.sh(command.replace('prepend', 'delete'))
    expect(await probe()).toEqual(['web 1.0', 'blocked', 'blocked', 'blocked'])
  })

  it('stops until a server listens on all addresses', async () => {
    await server.sh('ufw disable')
    // Like Next.js, the server listens on the address of $HOSTNAME.
    const script = 'set -- $$(grep -w $$HOSTNAME /etc/hosts) $$HOSTNAME; exec httpd -f -h /www -p $$1:80'
    const settings = `ports: ["8395:80"], healthcheck: { disable: true }, entrypoint: [sh, -c, '${script}']`
    const next = projectOf('next', settings)
    await server.start(next)
    await expect.poll(() => fromOutside(8395), { timeout: 30_000 }).toBe('web 1.0')
    expect((await server.plan(next)).findings[0]).toMatchObject({
      severity: 'error',
      code: 'plan.projectListener',
    })
    await server.start(projectOf('next', `${settings}, environment: [HOSTNAME=0.0.0.0]`))
    await server.convert(next)
    expect(await fromOutside(8395)).toBe('web 1.0')
  })

  it('warns about a new tag with the converted digest', async () => {
    const { app, connectionId, context } = swarmdeck
    const current = await server.sh(
      'docker service inspect -f {{.Spec.TaskTemplate.ContainerSpec.Image}} next_web',
    )
    const preview = async (image: string) => {
      const action = { kind: 'service.image', service: 'next_web', image } as const
      return JSON.stringify(await app.handlers.actions.preview({ connectionId, action }, context))
    }
    expect(await preview(current.replace(':1.0@', ':2.0@'))).toContain('its digest has not changed')
    expect(await preview(WEB.replace(':1.0', ':2.0'))).not.toContain('its digest has not changed')
  })

  it('keeps the data of Redis, a domain name, and access with docker run', async () => {
    const REDIS = 'registry.lab:5000/redis:7'
    await lab.lab('databases')
    const cache = projectOf(
      'cache',
      'hostname: mail, domainname: example.test',
      `  redis: { image: "${REDIS}" }`,
    )
    await server.start(cache)
    const redis = (command: string) =>
      server.sh(`docker run --rm --network cache_default ${REDIS} redis-cli -h redis ${command}`)
    await expect.poll(() => redis('set note kept')).toBe('OK')
    await redis('save')
    await server.convert(cache)
    await expect.poll(() => redis('get note'), { timeout: 30_000 }).toBe('kept')
    expect(await server.sh('docker exec $(docker ps -qf name=cache_web) hostname -f')).toBe(
      'mail.example.test',
    )
    await server.returnToCompose(cache)
    expect(await redis('get note')).toBe('kept')
  })
})
