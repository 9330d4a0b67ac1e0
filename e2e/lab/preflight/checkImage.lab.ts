// Deploys to a real swarm while its registry fails. The tests build on each other.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { failRegistry } from '../failingRegistry.ts'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import { testStack } from '#testing/stacks/testStack.ts'

const WEB = 'registry.lab:5000/web'
const PASSWORD_HASHES = {
  old: '$2b$04$abcdefghijklmnopqrstuu3C6u2sQjFttrT16nmXgxlk/de0mfCmu',
  new: '$2b$04$abcdefghijklmnopqrstuusf96eeUQLgQWR72RBesvIE8CjOJNM9O',
}
const converged = { state: 'converged' }
const refused = { code: 'image.unresolved', details: { outageRisks: [{ service: 'shop_web' }] } }

let lab: FreshLab
let home: string
let instance: LabInstance
let shop: ReturnType<typeof testStack>
let connectionId: string
let databaseTask: string

function composeOf({ color = 'red', tag = '1.0', order = 'stop-first' } = {}): string {
  const common = { stop_grace_period: '1s', deploy: { update_config: { monitor: '3s', order } } }
  return JSON.stringify({
    services: {
      web: { ...common, image: `${WEB}:${tag}`, environment: { COLOR: color } },
      db: { stop_grace_period: '1s', image: 'registry.lab:5000/chatty:1.0', volumes: ['data:/data'] },
    },
    volumes: { data: {} },
  })
}
const sourceOf = (options?: Parameters<typeof composeOf>[0]) => ({
  files: [{ path: 'stack.yml', text: composeOf(options) }],
  compose: ['stack.yml'],
})
const sh = async (script: string, node = 'node1') => (await lab.exec(node, 'sh', '-ec', script)).trim()
const containerOf = (service: string) =>
  sh(`docker ps -f name=shop_${service} --format '{{.Names}}'`, 'node2')
const readColor = async () => sh(`docker exec ${await containerOf('web')} sh -c 'echo $COLOR'`, 'node2')
const fail = async (status: 429 | 503 | 'closed') => onTestFinished(await failRegistry(lab, status))

describe.skipIf(!canStartLab).each(['sid', 'local'] as const)(
  'a failing registry on %s',
  { timeout: 180_000 },
  (system) => {
    beforeAll(async () => {
      lab = await freshLab({ hosts: 2, managers: 1, system })
      // Both services start on node2. Swarm then prefers the idle node1, which has no images.
      await sh(`docker rmi -f $(docker images -q); docker node update --availability pause node1`)
      home = freshFolder()
      instance = await startLabInstance(lab, home)
      connectionId = await instance.connect('node1')
      shop = testStack(instance.app, connectionId, 'shop')
      await shop.deploy(sourceOf())
      await sh('docker node update --availability active node1')
      databaseTask = await containerOf('db')
    }, 600_000)
    afterAll(async () => {
      await instance.close()
      await lab.down()
      removeFolder(home)
    }, 120_000)

    it.each([429, 503, 'closed'] as const)('refuses a deploy and a new image: %s', async (status) => {
      await fail(status)
      const { outageRisks = [] } = await shop.plan(sourceOf({ color: 'blue' }))
      expect(outageRisks.map(({ service }) => service).toSorted()).toEqual(['shop_db', 'shop_web'])
      await expect(shop.deploy(sourceOf({ tag: '2.0' }), 'changed')).rejects.toMatchObject(refused)
      await expect(
        shop.run({ kind: 'service.image', service: 'shop_web', image: `${WEB}:2.0` }),
      ).rejects.toMatchObject(refused)
    })

    it('changes a variable in the offered way, without restarting the database', async () => {
      await fail(429)
      const host = await startTestHost(instance.app.handlers)
      onTestFinished(() => host.close())
      const body = { name: 'shop', compose: composeOf({ color: 'blue' }), wait: 120 }
      const refusal = await sendRequest(host, 'POST', '/api/swarm/deploy-stack', body)
      expect([refusal.status, refusal.text]).toEqual([
        400,
        expect.stringMatching(/pull limit.*resolveImage: \\"changed/s),
      ])

      const kept = await sendRequest(host, 'POST', '/api/swarm/deploy-stack', {
        ...body,
        resolveImage: 'changed',
      })
      expect([kept.status, kept.text]).toEqual([200, expect.stringContaining('plan.imagesKept')])
      expect(await readColor()).toBe('blue')
      expect([await containerOf('db'), databaseTask]).toEqual([
        databaseTask,
        expect.stringContaining('shop_db.1.'),
      ])
      expect(await sh(`docker service ps shop_web --format '{{.Error}}'`)).toBe('')
      expect(
        await sh(`docker service inspect shop_web -f '{{.Spec.TaskTemplate.Placement.Constraints}}'`),
      ).toBe('[]')
    })

    it('restarts nothing once the registry is back', async () => {
      const { items } = await shop.plan(sourceOf({ color: 'blue' }))
      expect(items.filter(({ restarts }) => restarts)).toEqual([])
    })

    it('rolls back the service and the stack', async () => {
      await fail(429)
      const [blue] = await shop.revisions()
      expect(await shop.run({ kind: 'service.rollback', service: 'shop_web' })).toMatchObject(converged)
      expect(await readColor()).toBe('red')
      expect(
        await shop.run({ kind: 'stack.restore', stack: 'shop', revision: blue?.id ?? '' }),
      ).toMatchObject(converged)
      expect([await readColor(), await containerOf('db')]).toEqual(['blue', databaseTask])
    })

    it('deploys a tag that was loaded on the node, and rolls back to the digest', async () => {
      await sh(`docker pull -q ${WEB}:2.0`, 'node2')
      await fail('closed')
      expect(await shop.deploy(sourceOf({ tag: '2.0' }), 'changed')).toMatchObject(converged)
      expect(await shop.run({ kind: 'service.rollback', service: 'shop_web' })).toMatchObject(converged)
    })

    it('refuses expired credentials until the user logs in again', async () => {
      const passwordFile = join(lab.folder, 'htpasswd')
      const restartRegistry = async () => (await failRegistry(lab, 'closed'))()
      const login = { connectionId, server: 'registry.lab:5000', username: 'ci' }
      const logIn = (password: string) =>
        instance.app.handlers.registries.logIn({ ...login, password }, instance.context)
      writeFileSync(passwordFile, `ci:${PASSWORD_HASHES.old}\n`)
      onTestFinished(async () => {
        rmSync(passwordFile)
        await restartRegistry()
      })
      await restartRegistry()
      await logIn('old')
      writeFileSync(passwordFile, `ci:${PASSWORD_HASHES.new}\n`)
      const source = sourceOf({ color: 'blue' })
      await expect(shop.deploy(source)).rejects.toMatchObject({
        hint: expect.stringContaining('Log in again'),
      })
      await logIn('new')
      // Swarm replaces a task that had a temporary constraint when its credentials change.
      await sh('docker node update --availability pause node1')
      expect(await shop.deploy(source)).toMatchObject(converged)
      expect(await containerOf('db')).toBe(databaseTask)
    })

    it('lets a start-first update fail, because the old task keeps running', async () => {
      await fail(429)
      const before = await containerOf('web')
      expect(before).not.toBe('')
      expect(await shop.deploy(sourceOf({ tag: '3.0', order: 'start-first' }), 'changed')).not.toMatchObject(
        converged,
      )
      await eventually(
        async () => expect(await sh('docker service ps shop_web')).toMatch(/(Rejected.*){3}/s),
        60_000,
      )
      expect(await containerOf('web')).toBe(before)
    })

    it('takes the database down if the outage is accepted', async () => {
      await fail(429)
      const { id: plan } = await shop.plan(sourceOf())
      await shop.run({ kind: 'stack.deploy', stack: 'shop', plan, acceptOutage: true })
      await eventually(async () => expect(await containerOf('db')).toBe(''))
    })
  },
)
