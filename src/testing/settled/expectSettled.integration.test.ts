import { beforeAll, expect, test } from 'vitest'
import { DeployLock } from '../../main/features/stacks/sharedHistory/deployLock.ts'
import { TEMPORARY_LABEL } from '#shared/model/swarm/service.ts'
import { previousTaskConstraint } from '#shared/swarm/temporaryPin.ts'
import { startFastClock } from '../fastClock.ts'
import { eventually } from '../lab/eventually.ts'
import type { LabApp } from '../lab/labApp.ts'
import { clientOf, runToSuccess } from '../storage/volumeMigrationFixture.ts'
import { expectSettled, toTarget } from './expectSettled.ts'
import type { SettledTarget } from './findLeftovers.ts'
import { startDemoShop } from './templateFixture.ts'

beforeAll(startFastClock)

const once = { timeoutMs: -1 }
const expectLeftover = (app: LabApp | SettledTarget, pattern: RegExp) =>
  expect(expectSettled(app, once)).rejects.toThrow(pattern)

async function engineOf(deck: LabApp, node: string) {
  const { app, connectionId, context } = deck
  const { id } = await clientOf(deck).nodes.get({ connectionId, node })
  return (await app.nodeHost(connectionId, id, context.signal)).engine(context.signal)
}

test('passes after a deploy, and fails for a change that the file lacks unless the test names it', async () => {
  const deck = await startDemoShop()
  await expectSettled(deck)
  await runToSuccess(deck, { kind: 'service.scale', service: 'shop_web', replicas: 3 })
  await expectLeftover(deck, /plan shop_web: update.*\ndrift shop_web/)
  const allow = (subject: string, text: RegExp) =>
    expectSettled(deck, { ...once, except: [{ check: 'plan', subject, text }, { check: 'drift' }] })
  await allow('shop_web', /update/)
  await expect(allow('shop_db', /update/)).rejects.toThrow('plan shop_web')
  await expect(allow('shop_web', /create/)).rejects.toThrow('plan shop_web')
})

test('fails if a revision cannot be planned', async () => {
  const deck = await startDemoShop()
  await runToSuccess(deck, { kind: 'service.scale', service: 'shop_web', replicas: 3, stackFile: true })
  const target = toTarget(deck)
  const stacks = { ...target.client.stacks, planRevision: () => Promise.reject(new Error('lost')) }
  await expectLeftover(
    { ...target, client: { ...target.client, stacks } },
    /plan shop: lost\npreviousRevision shop: lost/,
  )
})

test('fails for a problem and its alert', async () => {
  const deck = await startDemoShop()
  const { alerts } = clientOf(deck)
  await alerts.saveRule({ ...(await alerts.rules()).rules.find(({ id }) => id === 'service')!, minutes: 0 })
  await deck.run({ kind: 'node.drain', node: 'node2' })
  await eventually(() => expectLeftover(deck, /\nproblem .*\nalert shop_db/s))
})

test('fails for stale advice, and for a rule whose data no service uses', async () => {
  const deck = await startDemoShop()
  const { backups, automation } = clientOf(deck)
  await expect(expectSettled(deck, { ...once, staleAdvice: /exists only on/ })).rejects.toThrow(
    'advice shop_db',
  )
  await backups.saveDestination({ name: 'disk', place: { kind: 'folder', path: deck.app.home }, isNew: true })
  await automation.add({
    connectionId: deck.connectionId,
    name: 'Nightly',
    on: true,
    when: { kind: 'schedule', words: '0 3 29 2 *', cron: '0 3 29 2 *', timeZone: 'UTC' },
    actions: [
      { kind: 'backup.create', sources: [{ kind: 'database', service: 'shop_db' }], destination: 'disk' },
    ],
  })
  await expectSettled(deck)
  await runToSuccess(deck, { kind: 'service.remove', service: 'shop_db' })
  await eventually(() => expectLeftover(deck, /backupRule Nightly/))
})

test('fails for helpers, a temporary pin, a lock and a paused task', async () => {
  const deck = await startDemoShop()
  const [manager, worker] = [await engineOf(deck, 'node1'), await engineOf(deck, 'node3')]
  await worker.docker.createContainer({ name: 'swarmdeck-backup-1', Image: 'busybox:1.37' })
  await manager.docker.createService({
    Name: 'probe',
    Labels: { [TEMPORARY_LABEL]: 'true' },
    TaskTemplate: {
      ContainerSpec: { Image: 'nginx:1.27' },
      Placement: { Constraints: [previousTaskConstraint()] },
    },
  })
  const lock = new DeployLock(async () => manager, 'shop', 'ada')
  await lock.tryAcquire(deck.context.signal)
  await expectLeftover(
    deck,
    /temporaryPin probe.*\nhelper probe.*\nlock .*\nhelper swarmdeck-backup-1: a container on node3/,
  )
  await lock.release(deck.context.signal)
  const readDocker = async () => [{ Names: ['/shop_db.1'], State: 'paused' }]
  await expectLeftover({ ...toTarget(deck), readDocker }, /paused shop_db.1/)
})
