// A healthy swarm stays quiet, and each outage that resembles routine work raises one alert. Two apps with the
// default rules watch and change the swarm: `admin` can log in to every node, and `guest` only to node1.
// The shares are local bindfs mounts, and the calls of tools such as Portainer are imitated.
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { expectQuiet } from '#testing/alerts/expectQuiet.ts'
import { formatSignal, type Signal } from '#testing/alerts/recordSignals.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { addDefaultRule } from '#testing/backups/defaultRule.ts'
import { ExistingSwarm, NODES } from '#testing/existingSwarm/existingSwarm.ts'
import { connectOperator, type Operator } from '#testing/existingSwarm/operator.ts'
import { FAULTS_FOLDER, SLOW_IMAGE, STACK_NAMES, WEB_1, WEB_2 } from '#testing/existingSwarm/stacks.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { clientOf } from '#testing/storage/volumeMigrationFixture.ts'

const TIMEOUT_MS = 1_500_000
/** The manual promises an alert within this time. */
const ALERT_TIMEOUT_MS = 300_000

type Signals = ReadonlyArray<readonly Signal[]>

/** If a site and its service go down together, their one message lists both alerts. */
const isSentWithCause = ({ kind, subject, time }: Signal, all: readonly Signal[]): boolean =>
  kind === 'Site down' &&
  all.some((each) => each.kind === 'Service down' && each.subject === subject && each.time === time)

/** Waits for a message about each subject from each app, and expects no other message of that type. */
async function waitForMessages(apps: Signals, type: Signal['type'], subjects: ReadonlyArray<string | null>) {
  const listSent = () =>
    apps.map((signals) => signals.filter((each) => each.type === type && !isSentWithCause(each, signals)))
  const isComplete = (sent: Signal[]) =>
    subjects.every((name) => sent.some(({ subject }) => subject === name))
  const deadline = Date.now() + ALERT_TIMEOUT_MS
  while (!listSent().every(isComplete) && Date.now() < deadline) await delay(1_000)
  for (const sent of listSent())
    expect
      .soft(sent.map(({ subject }) => String(subject)).sort(), sent.map(formatSignal).join('\n'))
      .toEqual(subjects.map(String).sort())
}

const restart = (by: Operator, service: string) => by.change({ kind: 'service.restart', service })
const scale = (by: Operator, service: string, replicas: number) =>
  by.change({ kind: 'service.scale', service, replicas })
const setImage = (by: Operator, service: string) =>
  by.change({ kind: 'service.image', service, image: WEB_2 })
const setVariable = (by: Operator, service: string) =>
  by.change({ kind: 'service.edit', service, changes: [{ field: 'env', name: 'LEVEL', to: 'debug' }] })
const inParallel = (...jobs: Array<() => Promise<unknown>>) => Promise.all(jobs.map((job) => job()))

describe.skipIf(!canStartLab || !hasTraefik)('an existing swarm, on the lab', { timeout: TIMEOUT_MS }, () => {
  let lab: FreshLab
  let swarm: ExistingSwarm
  let admin: Operator
  let guest: Operator
  const quietly = (work: (signals: Signals) => Promise<unknown>, exceptions?: Array<Partial<Signal>>) =>
    expectQuiet([admin.app, guest.app], work, exceptions)
  const update = (options: string) => swarm.docker(`service update -d ${options}`)

  beforeAll(async () => {
    lab = await freshLab({ hosts: NODES.length, managers: 1 })
    await lab.lab('databases')
    swarm = new ExistingSwarm(lab)
    await swarm.create()
    admin = await connectOperator(lab, NODES)
    guest = await connectOperator(lab, ['node1'])
  }, TIMEOUT_MS)
  afterAll(async () => {
    await Promise.all([admin?.close(), guest?.close()])
    await lab.down()
  })

  it('stays quiet through the drain of a worker', () =>
    quietly(async () => {
      const drain = { kind: 'node.drain', node: 'node3' } as const
      expect.soft((await admin.preview(drain)).dataRisks ?? []).toEqual([])
      if ((await guest.change(drain)) === null) await swarm.docker('node update --availability drain node3')
      await swarm.waitForTasks()
    }))

  it('stays quiet through changes by other tools, and warns once that the drained worker is off', () =>
    quietly(
      async (signals) => {
        await lab.lab('kill', 'node3')
        // A pipeline deploys unchanged files, and a release.
        for (const stack of STACK_NAMES) await swarm.deploy(stack, stack === 'shop' ? WEB_2 : WEB_1)
        // swarm-cronjob
        await update('--force --replicas 1 ops_cron')
        await update('--force ops_sweep')
        // CapRover and Dokploy
        await update('--container-label-add deploy=2 srv-captain--wiki')
        await update('--force crm-x7k2pq')
        // Portainer's webhook
        for (const name of ['shop_db', 'work_encoder', 'work_report']) await update(`--force ${name}`)
        await waitForMessages(signals, 'firing', ['node3'])

        await swarm.powerOn('node3')
        await admin.change({ kind: 'node.availability', node: 'node3', availability: 'active' })
        await swarm.waitForTasks()
        // Shepherd sets every service's image again, and then removes stopped containers.
        for (const line of (await swarm.docker(`service ls --format '{{.Image}} {{.Name}}'`)).split('\n'))
          await update(`--image ${line}`)
        // Pruning the container of a new task or a waiting timer makes it fail, which is a real problem.
        await swarm.waitForTasks()
        await swarm.onEachNode('docker container prune -f --filter label!=com.docker.stack.namespace=work')
        // swarm-cronjob scales a job with several replicas to 0 first.
        await update('--force --replicas 0 ops_cron')
        await update('--force --replicas 2 ops_cron')
        await update('--force ops_sweep')
        await waitForMessages(signals, 'resolved', ['node3'])
        await swarm.waitForTasks()
        await waitForMessages(signals, 'firing', ['node3'])
        for (const each of signals.flat())
          if (each.subject === 'node3') expect(formatSignal(each)).toContain('drained')
      },
      [{ subject: 'node3', severity: 'degraded' }],
    ))

  it('stays quiet through 30 routine changes and a backup of all data', () =>
    quietly(async () => {
      const countChanges = () => admin.changes.length + guest.changes.length
      const before = countChanges()
      await inParallel(
        async () => {
          expect.soft(await guest.deploy('edge')).toEqual([])
          await setImage(guest, 'edge_www')
          await admin.change({ kind: 'service.rollback', service: 'edge_www' })
          await admin.change({ kind: 'secret.rotate', secret: 'session', data: { from: 'generated' } })
        },
        async () => {
          // The scheduler has scaled ops_cron.
          expect.soft(await admin.deploy('ops')).toEqual(['ops_cron'])
          await restart(guest, 'ops_agent')
          await restart(admin, 'ops_console')
          await restart(guest, 'ops_cron')
          await restart(admin, 'ops_sweep')
          // Without this setting, Docker pauses the update after the first short run, and skips the other nodes.
          await update('--update-failure-action continue ops_prune')
          await setImage(admin, 'ops_prune')
          const images = await swarm.docker(
            `service ps -f desired-state=ready --format '{{.Image}}' ops_prune`,
          )
          expect.soft(images).not.toContain(WEB_1)
          await scale(admin, 'edge_parked', 1)
          await scale(guest, 'edge_parked', 0)
        },
        async () => {
          await guest.deploy('shop')
          await restart(admin, 'shop_db')
          await setVariable(guest, 'shop_app')
          await restart(admin, 'shop_dump')
          expect.soft(JSON.stringify(await restart(guest, 'shop_migrate'))).toMatch(/runs? again/)
          expect.soft(await admin.deploy('vault')).toEqual([])
          await restart(guest, 'vault_broker')
        },
        async () => {
          expect.soft(await guest.deploy('work')).toEqual([])
          await admin.deploy('work', WEB_2)
          await restart(guest, 'work_digest')
          await setVariable(guest, 'work_report')
        },
        async () => {
          expect.soft(await admin.deploy('media')).toEqual([])
          await setImage(guest, 'media_gallery')
          await setImage(admin, 'media_videos')
          await restart(guest, 'media_thumbs')
          expect.soft(JSON.stringify(await restart(admin, 'media_notes'))).toContain('/data')
          await restart(admin, 'media_stream')
        },
        async () => {
          expect.soft(await guest.deploy('blog')).toEqual([])
          await guest.deploy('blog', WEB_2)
          const revisions = await clientOf(admin).stacks.revisions({
            connectionId: admin.connectionId,
            stack: 'blog',
          })
          const revision = revisions.find(({ number }) => number === 1)?.id ?? ''
          await admin.change({ kind: 'stack.restore', stack: 'blog', revision })
          await setVariable(admin, 'srv-captain--wiki')
          await restart(guest, 'crm-x7k2pq')
        },
      )
      expect.soft(countChanges() - before).toBeGreaterThanOrEqual(30)

      const { backups, automation } = clientOf(admin)
      const place = { kind: 'folder', path: mkdtempSync(join(admin.app.home, 'backups-')) } as const
      await backups.saveDestination({ name: 'disk', place, isNew: true, passphrase: 'correct horse battery' })
      const { outcome, detail, log } = await automation.run({
        id: await addDefaultRule(admin, 'disk'),
        waitSeconds: 900,
      })
      expect(outcome, [detail, ...log].join('\n')).toBe('done')
      expect(log.join('\n')).toContain('media_logs')
    }))

  it('stays quiet through a promotion and the drain of a manager', () =>
    quietly(async () => {
      await swarm.docker('node promote node2 node3')
      await eventually(async () =>
        expect((await swarm.docker('node ls')).match(/Reachable/g)).toHaveLength(2),
      )
      await admin.change({ kind: 'node.drain', node: 'node3' })
      // These services can now leave their data, so each restart needs a temporary pin.
      const onManagers = ['ops_console', 'ops_permissions', 'ops_renew']
      await Promise.all([...onManagers.map((name) => restart(guest, name)), scale(admin, 'edge_parked', 1)])
      await eventually(
        async () =>
          expect(
            await swarm.docker(
              `service inspect -f '{{.Spec.Name}} {{.Spec.TaskTemplate.Placement}}' ${onManagers.join(' ')}`,
            ),
          ).not.toContain('node.id'),
        30_000,
      )
      await swarm.waitForTasks()
      for (const operator of [admin, guest]) {
        const sites = await clientOf(operator).sites.list({ connectionId: operator.connectionId })
        expect(sites.filter(({ state }) => state === 'up').length).toBeGreaterThanOrEqual(4)
      }
    }))

  it('sends one alert for each outage', async () => {
    const addFault = (name: string) => swarm.onEachNode(`touch ${FAULTS_FOLDER}/${name}`)
    const exitWithZero = (name: string) =>
      swarm.onEachNode(`docker ps -qf name=${name} | xargs -r docker kill -s TERM`)
    const createFailingJob = (options: string) =>
      swarm.docker(
        `service create -d --mode replicated-job --constraint node.labels.main==true ${options} ${WEB_1} sh -c 'sleep 2; exit 1'`,
      )
    const stalledImage = await swarm.startStalledRegistry()
    const outages = {
      // These never become healthy again, and each attempt has a long start period.
      office_search: () => addFault('search'),
      office_index: () => addFault('index'),
      office_editor: () => update(`--no-resolve-image --image ${stalledImage} office_editor`),
      // Only a health check shows that these are servers.
      office_backend: () => exitWithZero('office_backend'),
      office_gateway: () => swarm.docker('node update --label-rm gateway node1'),
      failed_job: () => createFailingJob('--name failed_job --restart-condition none'),
      retrying_job: () => createFailingJob('--name retrying_job --restart-condition on-failure'),
      // A cron job fails on every run.
      office_invoices: async () => {
        for (let run = 0; run < 4; run++)
          await update('--force --replicas 1 office_invoices').then(() => delay(60_000))
      },
      // The old task keeps running, so only the update is a problem.
      office_portal: () => update('--image registry.lab:5000/missing:1 office_portal'),
      // Each outage is too short for an alert of its own.
      office_ledger: async () => {
        const crash = async () =>
          void (await swarm.shell(
            'node1',
            'docker kill -s USR1 $(docker ps -qf name=office_ledger -f health=healthy)',
          ))
        await addFault('ledger').then(crash)
        await delay(90_000).then(() => eventually(crash))
      },
      // The old task never stops, and keeps its port.
      media_stream: () => addFault('stream').then(() => update('--force media_stream')),
      // The new task never starts.
      'srv-captain--wiki': () => update('--image registry.lab:5000/missing:1 srv-captain--wiki'),
      // A timer's run fails.
      work_report: () => addFault('report'),
      // A worker exits with 0 immediately.
      work_queue: () => addFault('queue'),
      // A health check stops the task, which exits with 0.
      shop_app: () => addFault('app'),
      // Swarm does not restart this server.
      shop_api: () => exitWithZero('shop_api'),
      // Services with a port or a route wait for ten minutes.
      blog_web: () => exitWithZero('blog_web'),
      edge_parked: () => exitWithZero('edge_parked'),
    }
    const services = Object.keys(outages)
    const subjects = [...services, 'node3', 'node4', 'vault_archive', 'vault_broker', 'vault_films']
    await quietly(
      async (signals) => {
        // A first start is no outage, even if only the image declares how long it may take.
        await swarm.docker(
          `service create -d --no-resolve-image --name slow_start --constraint node.labels.main==true ${SLOW_IMAGE}`,
        )
        // A lost node shortens the delays of service alerts, so these come first.
        await inParallel(...Object.values(outages), () => waitForMessages(signals, 'firing', services))
        for (const sent of signals) {
          const text = sent.map(formatSignal).join('\n')
          expect.soft(text).toMatch(/office_editor.*still pulling/)
          expect.soft(text).toMatch(/firing.*office_portal.*cannot be pulled/)
        }

        // A drained manager is off.
        await lab.lab('kill', 'node3')
        // vault_archive waits for a drained worker, whose Docker stops. The other services leave a broker's log and a mergerfs folder.
        await swarm.docker('node update --label-add disk=true node1')
        await swarm.docker('node update --availability drain node4')
        await eventually(async () => expect(await swarm.shell('node4', 'docker ps -q')).toBe(''))
        await swarm.shell('node4', 'service docker stop')
        await waitForMessages(signals, 'firing', subjects)
        expect.soft(signals[0]?.map(formatSignal).join('\n')).toMatch(/firing.*node4.*Docker is not running/)
        for (const { type, kind, severity } of signals.flat())
          if (type === 'firing' && kind === 'Node down') expect.soft(severity).toBe('critical')

        // The quorum is lost.
        await lab.lab('kill', 'node2')
        await waitForMessages(signals, 'firing', [...subjects, null])
      },
      [
        ...subjects.flatMap(
          (subject) =>
            [
              { subject, type: 'problem' },
              { subject, type: 'firing' },
            ] as const,
        ),
        { subject: 'node2', type: 'problem' },
        { kind: 'quorumTight' },
        { kind: 'quorumLost' },
        { kind: 'Quorum lost' },
      ],
    )
  })
})
