import { beforeAll, expect, it } from 'vitest'
import type { FakeMesh } from '#testing/engine/fakeMesh.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { createSetupEnv, startWithSwarm } from '#testing/setup/appFixture.ts'
import { selectPort } from './probeMesh.ts'
import { probeOverlay } from './probeOverlay.ts'
import { findMeshProblem, summarizeMesh } from './summarizeMesh.ts'

beforeAll(startFastClock)

/** Creates a swarm of two nodes. An omitted node has no IPVS. */
async function createSwarm(...meshes: FakeMesh[]) {
  const env = await createSetupEnv(2)
  await startWithSwarm(env, ['m2'])
  const { machines } = env
  for (const [index, mesh] of meshes.entries()) machines.machine(`m${index + 1}`).mesh = mesh
  const names = new Map(['m1', 'm2'].map((name) => [machines.machine(name).nodeId ?? '', name]))
  const controller = new AbortController()
  const { signal } = controller
  const engine = await machines.host('m1').engine(signal)
  const probe = async (report: (text: string) => void = () => {}) => {
    const { mesh } = await probeOverlay(
      {
        engine,
        names,
        image: 'busybox',
        name: 'test',
        id: 'id',
        options: {},
        getNodeHost: async (nodeId) => machines.host(names.get(nodeId) ?? ''),
        canSkipNode: () => false,
        timeoutMs: 0,
        report,
      },
      signal,
    )
    return { mesh, text: findMeshProblem(mesh)?.message ?? summarizeMesh(mesh) }
  }
  return { machines, probe, controller }
}

it.each<[FakeMesh, string]>([
  [{ lxc: 'privileged', isForwardingOff: true }, 'lxcForwarding'],
  [{ lxc: 'privileged', isIpvsUnloaded: true }, 'lxcModule'],
  [{ lxc: 'unprivileged', isForwardingOff: true }, 'lxcUnprivileged'],
  [{ isForwardingOff: true }, 'forwarding'],
  [{ isIngressBroken: true }, 'ingress'],
])('names the node and the cause for %j', async (broken, cause) => {
  const { mesh, text } = await (await createSwarm({}, broken)).probe()
  expect(mesh).toMatchObject([{ cause: null }, { cause }])
  expect(text).toMatch(/published ports do not work on m2, because/i)
})

it.each<[FakeMesh[], RegExp]>([
  [[{}, { lxc: 'privileged' }], /^virtual IPs and the routing mesh work$/],
  [[{}, { blocksContainers: true }], /^virtual IPs and the routing mesh work$/],
  [[{}, { blocksContainers: true, lacksBash: true }], /work on m2, but the routing mesh was not tested/],
  [[{ lacksIngress: true }, {}], /^virtual IPs work, but .* not tested because the swarm has no ingress/],
  [[{}], /work on m1; .* not tested on m2 because the kernel has no IPVS$/],
  [[{}, { isIpvsUnloaded: true, isForwardingOff: true }], /not tested on m2 because the kernel has no IPVS$/],
])('reports no failure for %j', async (meshes, expected) => {
  expect((await (await createSwarm(...meshes)).probe()).text).toMatch(expected)
})

it('publishes no port if no node has IPVS', async () => {
  const { machines, probe } = await createSwarm()
  await probe()
  expect(machines.changes.filter((each) => each.includes('/services/create'))).toHaveLength(1)
})

it('does not blame the mesh if direct traffic fails', async () => {
  const { machines, probe } = await createSwarm({}, { isIngressBroken: true })
  machines.machine('m2').isolated = true
  expect((await probe()).text).toMatch(/not tested because direct traffic failed$/)
})

it('does not blame a node if the backend has stopped', async () => {
  const { machines, probe } = await createSwarm({}, { isForwardingOff: true })
  const { text } = await probe((progress) => {
    if (!progress.includes('virtual IP')) return
    machines.onRequest = (request) => {
      if (request.includes('POST /exec')) machines.machine('m1').swarm?.services.delete('srv-test-mesh')
    }
  })
  expect(text).toMatch(/not tested because an error occurred/)
})

it('removes both services and the network after a cancel', async () => {
  const { machines, probe, controller } = await createSwarm({}, {})
  const probing = probe((text) => text.includes('virtual IP') && controller.abort(new Error('stopped')))
  await expect(probing).rejects.toThrow('stopped')
  expect(machines.describeSwarm('m1')).toMatchObject({ services: [], networks: [] })
})

it('never publishes a port on which a node listens', () => {
  const used = Array.from({ length: 65_535 }, (_, index) => index + 1)
  expect(selectPort(used.filter((port) => port !== 62_000))).toBe(62_000)
})
