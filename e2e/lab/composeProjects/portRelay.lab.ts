// Tests the port relay of a converted project with a real nginx.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { importNginx, pipeToLab } from '#testing/lab/substituteImages.ts'

const SETTINGS = 'image: registry.lab:5000/web:1.0, stop_grace_period: 1s, deploy: { endpoint_mode: dnsrr }'
const SERVER = 'entrypoint: [nc, -ll, -p, "7", -e, cat], healthcheck: { disable: true }'
const fileWith = (ports: string) => `services:\n  echo: { ${SETTINGS}, ${SERVER}, ports: [${ports}] }\n`

describe.skipIf(!canStartLab)('the port relay', () => {
  const data = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let [connectionId, nodeId, address] = ['', '', '']
  const sh = async (script: string, ...args: string[]) =>
    (await lab.exec('node1', 'bash', '-ec', script, 'bash', ...args)).trim()
  const send = (host: string, port: number) =>
    sh(`exec 3<>/dev/tcp/${host}/${port}; echo hello >&3; read -t 3 line <&3; echo $line`).catch(
      () => 'closed',
    )
  const expectResponse = () =>
    eventually(async () => expect(await send('127.0.0.1', 8000)).toBe('hello'), 40_000)
  const request = () => ({ connectionId, stack: 'shop', prune: false, resolveImage: 'always' }) as const

  async function planConversion() {
    const { stacks, standalone } = swarmdeck.app.handlers
    const read = await standalone.readProject({ connectionId, nodeId, name: 'shop' }, swarmdeck.context)
    const { source } = await stacks.adapt({ ...request(), ...read, choices: {} }, swarmdeck.context)
    return stacks.plan({ ...request(), source, replacedProject: read.project }, swarmdeck.context)
  }
  async function succeed(action: Parameters<LabInstance['run']>[1]) {
    const operation = await swarmdeck.runToEnd(connectionId, action)
    expect(operation.state, formatOperation(operation)).toBe('converged')
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1, system: 'sid-overlay2' })
    swarmdeck = await startLabInstance(lab, data)
    connectionId = await swarmdeck.connect('node1')
    nodeId = await sh('docker info -f {{.Swarm.NodeID}}')
    address = await sh('docker info -f {{.Swarm.NodeAddr}}')
    await sh(
      'mkdir -p /opt/shop; cd /opt/shop; printf %s "$1" >compose.yaml; docker compose up -d',
      fileWith(`"127.0.0.1:8000:7", "${address}:8001:7", "8002:7"`),
    )
    await expectResponse()
  })
  afterAll(async () => {
    await swarmdeck?.close()
    await lab?.down()
    removeFolder(data)
  })

  it('blocks the conversion without its image', async () => {
    expect((await planConversion()).findings).toContainEqual(
      expect.objectContaining({ severity: 'error', code: 'plan.relayImage' }),
    )
  })

  it('listens only on the addresses that Compose used', async () => {
    const probe = () =>
      Promise.all([8000, 8001, 8002].flatMap((port) => [send('127.0.0.1', port), send(address, port)]))
    const before = await probe()
    expect(before).toEqual(['hello', 'closed', 'closed', 'hello', 'hello', 'hello'])
    importNginx(pipeToLab(lab, 'node1'))
    const { id, findings } = await planConversion()
    expect
      .soft(findings.filter(({ severity }) => severity !== 'note'))
      .toMatchObject([{ code: 'compose.portAddress' }])
    await succeed({ kind: 'stack.deploy', stack: 'shop', plan: id })
    await expectResponse()
    expect(await probe()).toEqual(before)
  })

  it('returns after the stack is stopped and started', async () => {
    await succeed({ kind: 'stack.stop', stack: 'shop' })
    await succeed({ kind: 'stack.start', stack: 'shop' })
    await expectResponse()
  })

  it('warns that a second replica cannot get the host port', async () => {
    const action = { kind: 'service.scale', service: 'shop_echo', replicas: 2 } as const
    const preview = await swarmdeck.app.handlers.actions.preview({ connectionId, action }, swarmdeck.context)
    expect(JSON.stringify(preview.consequences)).toContain('node1 already uses port 8002/tcp')
  })

  it('starts while the service is stopped, replaces a stale socket, and follows an update', async () => {
    await sh(
      'docker service scale shop_echo=0; docker kill $(docker ps -qf label=com.docker.swarm.service.name=shop_port-relay)',
    )
    await eventually(async () => expect(await sh('docker ps -qf name=port-relay | wc -l')).toBe('2'), 30_000)
    await sh('docker service scale -d shop_echo=1')
    await expectResponse()
    await sh('docker service update --force shop_echo')
    await expectResponse()
  })

  it('is removed with its last port, even without pruning', async () => {
    const text = `${fileWith('')}networks: { default: { attachable: true } }\n`
    const files = [{ path: 'compose.yaml', text, encoding: 'utf8' as const }]
    const source = { files, compose: ['compose.yaml'], env: {}, profiles: [] }
    const { id, findings } = await swarmdeck.app.handlers.stacks.plan(
      { ...request(), source },
      swarmdeck.context,
    )
    expect.soft(findings.filter(({ severity }) => severity !== 'note')).toEqual([])
    await succeed({ kind: 'stack.deploy', stack: 'shop', plan: id })
    expect(await sh('docker service ls --format {{.Name}}')).toBe('shop_echo')
  })
})
