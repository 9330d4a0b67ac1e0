import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { testApp } from '#testing/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import * as recording from '../../features/stacks/deploy/recordDeploy.ts'

beforeAll(startFastClock)

async function startPipeline(swarm?: Awaited<ReturnType<typeof startSharedSwarm>>) {
  const { app } = await (swarm ?? (await startSharedSwarm())).connect('ci')
  const host = await startTestHost(app.handlers)
  onTestFinished(() => host.close())
  let release = 0
  /** Returns the error's code, or the names of the rotated secrets that were kept. */
  const deploy = async (a: string, b = 'b1') => {
    const web = `{image: nginx, secrets: [a, b], labels: [release=${++release}], deploy: {replicas: 0}}`
    const name = a === 'a2' ? 'shop_a_v2' : 'shop_a'
    const compose = `services: {web: ${web}}\nsecrets: {a: {file: a, name: ${name}}, b: {file: b}}`
    const body = { name: 'shop', compose, files: { a, b } }
    const { json, text } = await sendRequest(host, 'POST', '/api/swarm/deploy-stack', body)
    return json?.['code'] ?? [...new Set(text.match(/(?<=keeps the rotated secret )\w+/g))]
  }
  const rotate = async (name: string, text = 'rotated') => {
    const body = { kind: 'secret.rotate', secret: name, data: { from: 'text', text }, keep: 0 }
    expect(await sendRequest(host, 'POST', '/api/actions?wait=600', body)).toMatchObject({ status: 200 })
  }
  return { deploy, rotate }
}

/** The next deploy saves its fingerprints only by ID. */
function recordAsOlderRelease(): void {
  const { recordDeploy } = recording
  const spy = vi.spyOn(recording, 'recordDeploy').mockImplementation((pending, ...rest) => {
    spy.mockRestore()
    return recordDeploy({ ...pending, fileFingerprints: {} }, ...rest)
  })
}

describe.each([true, false])(
  'after a rotation has deleted a file’s version (older release: %s)',
  (isOlder) => {
    async function deployFirst(...values: string[]) {
      const pipeline = await startPipeline()
      for (const value of values) {
        if (isOlder) recordAsOlderRelease()
        expect(await pipeline.deploy(value)).toEqual([])
      }
      return pipeline
    }

    test.each([[['a1']], [['a1', 'a1']]])('only the unchanged file deploys, after %j', async (values) => {
      const { deploy, rotate } = await deployFirst(...values)
      await rotate('shop_a')
      for (const changed of ['new', 'b1', '']) expect(await deploy(changed)).toBe('stack.blocked')
      expect(await deploy('a1')).toEqual(['shop_a_v2'])
      await rotate('shop_a_v2', 'again')
      expect(await deploy('a1')).toEqual(['shop_a_v3'])
      expect(await deploy('new')).toBe('stack.blocked')
    })

    test('the value of another deleted secret counts as a change', async () => {
      const { deploy, rotate } = await deployFirst('a1')
      await rotate('shop_a')
      await rotate('shop_b')
      expect(await deploy('b1')).toBe('stack.blocked')
      expect(await deploy('a1')).toEqual(['shop_a_v2', 'shop_b_v2'])
    })

    test('a file’s second version is recognized too', async () => {
      const { deploy, rotate } = await deployFirst('a1', 'a2')
      await rotate('shop_a_v2')
      expect(await deploy('new')).toBe('stack.blocked')
      expect(await deploy('a2')).toEqual(['shop_a_v3'])
    })
  },
)

test('a file that caught up with one rotation deploys after the next', async () => {
  const { deploy, rotate } = await startPipeline()
  await deploy('a1')
  await rotate('shop_a', 'new')
  expect(await deploy('new')).toEqual([])
  await rotate('shop_a_v2')
  expect(await deploy('new')).toEqual(['shop_a_v3'])
})

test('a value that Docker refused does not count as deployed', async () => {
  const swarm = await startSharedSwarm()
  await (await startPipeline(swarm)).deploy('a1')
  const { deploy, rotate } = await startPipeline(swarm)
  expect(await deploy('new')).toBeTypeOf('string')
  await rotate('shop_a')
  expect(await deploy('new')).toBe('stack.blocked')
})

test('a plan reports each bind mount, except for system paths', async () => {
  const app = await testApp()
  const host = await startTestHost(app.handlers)
  onTestFinished(async () => {
    await host.close()
    await app.close()
  })
  await app.handlers.connections.openDemo(undefined, app.context)
  const plan = async (path: string) => {
    const compose = `services: {web: {image: nginx, volumes: ["${path}:/data"]}}`
    const body = { name: 'files', compose, dryRun: true }
    return (await sendRequest(host, 'POST', '/api/swarm/deploy-stack', body)).text
  }
  expect(await plan('/srv/data')).toMatch(/plan\.dataStays.*plan\.bindMount/)
  expect(await plan('/var/run/docker.sock')).not.toContain('plan.bindMount')
})
