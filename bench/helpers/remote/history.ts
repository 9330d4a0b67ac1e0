// Measures what the revisions in the swarm cost, beside the same stacks with the shared history turned off.
import { randomUUID } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import {
  toConfigName,
  withLabelPrefix,
} from '../../../src/main/features/stacks/sharedHistory/recordFormat.ts'
import { computeStats } from '../stats.ts'
import { type RemoteApp, withApp } from './remoteApp.ts'
import { IMAGE, PREFIX, type RemoteLab } from './remoteLab.ts'
import type { Row } from './rows.ts'

const STACKS = 200
const REVISIONS = 5
const PLAN_SAMPLES = 15
const SETTLE_MS = 15_000
const otherStacks = Array.from({ length: STACKS - 1 }, (_, index) => `${PREFIX}-${index}`)
const listRecords = 'docker config ls -q -f label=swarmdeck.revision.stack'

function plan({ client, connectionId }: RemoteApp) {
  const text = `services:
  web:
    image: ${IMAGE}
    environment: { RELEASE: "\${RELEASE}" }
    deploy: { replicas: 0 }
`
  const source = {
    files: [{ path: 'compose.yml', text }],
    compose: ['compose.yml'],
    env: { RELEASE: randomUUID() },
  }
  return client.stacks.plan({ connectionId, stack: PREFIX, source })
}

const deploy = async (app: RemoteApp) =>
  app.run({ kind: 'stack.deploy', stack: PREFIX, plan: (await plan(app)).id })

export async function measureHistory(
  lab: RemoteLab,
  seconds: number,
  report: (row: Row) => void,
): Promise<void> {
  const measure = async (app: RemoteApp) => {
    const deployMs = await measureMedianMs(REVISIONS, () => deploy(app))
    const planMs = await measureMedianMs(PLAN_SAMPLES, () => plan(app))
    await pause(SETTLE_MS)
    const idle = await lab.measure(() => pause(seconds * 1000))
    return { deployMs, planMs, idle: ((idle.down + idle.up) / 1e6) * (3600 / idle.seconds) }
  }
  await createServices(lab)
  const off = await withApp(lab, async (app) => {
    await app.run({ kind: 'swarm.shareHistory', on: false })
    const result = await measure(app)
    await app.run({ kind: 'swarm.shareHistory', on: true })
    await deploy(app)
    return result
  })
  await copyRecords(lab)
  const on = await withApp(lab, measure)
  await lab.shell(1, `${listRecords} | xargs docker config rm`)

  const toRow = (name: string, key: keyof typeof on, unit: string): Row => ({
    name: `History of ${STACKS} stacks: ${name}`,
    swarmdeck: `${on[key].toFixed(1)} ${unit} (${(on[key] / off[key]).toFixed(2)} ×)`,
    peer: `turned off: ${off[key].toFixed(1)} ${unit}`,
  })
  report(toRow('plan', 'planMs', 'ms'))
  report(toRow('plan and deploy', 'deployMs', 'ms'))
  report(toRow('idle', 'idle', 'MB/h'))
}

async function measureMedianMs(count: number, work: () => Promise<unknown>): Promise<number> {
  const samples: number[] = []
  while (samples.length < count) {
    const start = performance.now()
    await work()
    samples.push(performance.now() - start)
  }
  return computeStats(samples).median
}

const createServices = (lab: RemoteLab): Promise<void> =>
  lab.createObjects(
    'services',
    otherStacks.map((stack) => ({
      Name: `${stack}_web`,
      Labels: { 'com.docker.stack.namespace': stack },
      TaskTemplate: { ContainerSpec: { Image: IMAGE } },
      Mode: { Replicated: { Replicas: 0 } },
    })),
  )

const configs = z.array(
  z.object({
    Spec: z.object({ Name: z.string(), Labels: z.record(z.string(), z.string()), Data: z.string() }),
  }),
)

/** Gives the other stacks copies of the deployed stack's records, because 1,000 deploys would take too long. */
async function copyRecords(lab: RemoteLab): Promise<void> {
  const records = configs.parse(
    JSON.parse(await lab.shell(1, `docker config inspect $(${listRecords}=${PREFIX})`)),
  )
  const revisions = Map.groupBy(records, ({ Spec }) => Spec.Labels['swarmdeck.revision.id'])
  if (revisions.size !== REVISIONS) throw new Error(`The swarm has ${revisions.size} revisions of ${PREFIX}.`)
  const copies = otherStacks.flatMap((stack) =>
    [...revisions.values()].flatMap((originals) => {
      const revision = { stack, id: randomUUID() }
      return originals.map(({ Spec }) => ({
        ...Spec,
        Name: toConfigName(Spec.Name.replace(/\w+-\w+$/, ''), revision),
        Labels: { ...Spec.Labels, ...withLabelPrefix(revision) },
      }))
    }),
  )
  await lab.createObjects('configs', copies)
}
