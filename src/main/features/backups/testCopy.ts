// Tests a restore: loads the backup into a scratch container and records the result in its manifest.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'
import { takeSteps, type Glimpse, type Step } from '../../core/actions/steps.ts'
import { dayOf } from '../cluster/index.ts'
import { reachOf } from '../nodes/index.ts'
import type { KeptCopy } from './copies.ts'
import { loadCopy, type Loading } from './loadCopy.ts'
import { holdsNothing } from './manifests.ts'
import { roomOn } from './roomOn.ts'
import { serverOf } from './restorePlan.ts'
import type { BackupTools } from './tools.ts'

type Wish = ActionOf<'backup.test'>

interface Plan extends Loading {
  readonly node: SwarmNode
}

/** Prefers the node that the backup came from, because that node has the image. */
export async function testPlan(
  { destination, copy: path, name }: Omit<Wish, 'kind'>,
  { engine, tools, signal }: Pick<Asked<BackupTools>, 'engine' | 'tools' | 'signal'>,
): Promise<Plan> {
  const state = await tools.picture(signal)
  const copy =
    path === 'newest'
      ? await newest(destination, name, { tools, signal })
      : await tools.copies.find({ destination, path }, signal)
  const service = [...state.services.values()].find((each) => each.name === copy.service)
  const server = copy.kind === 'volume' ? null : await serverOf(copy, copy.kind, service, { engine, signal })
  const ready = [...state.nodes.values()]
    .filter((each) => each.state === 'ready')
    .toSorted((a, b) => Number(b.hostname === copy.node) - Number(a.hostname === copy.node))
  for (const node of ready)
    if ((await reachOf(tools, node.id, signal)).kind === 'reached') return { copy, server, node }
  throw new AppError('engine.conflict', 'The backup cannot be tested, because no node is reachable.')
}

async function newest(
  destination: string,
  name: string,
  { tools, signal }: Pick<Asked<BackupTools>, 'tools' | 'signal'>,
): Promise<KeptCopy> {
  const found = (await tools.copies.listOwn(destination, signal)).find((copy) => copy.name === name)
  if (found !== undefined) return found
  throw new AppError('backup.notFound', `There is no backup of ${name} at ${destination}.`)
}

export async function previewTest(wish: Wish, asked: Asked<BackupTools>): Promise<PreviewBody> {
  const { copy, server, node } = await testPlan(wish, asked)
  const what = `the backup of ${copy.name}`
  return {
    subject: copy.name,
    title: `Test ${what}?`,
    intro: `Backup from ${dayOf(copy.createdAt)}, ${preciseBytes(copy.bytes)}.`,
    consequences: [
      consequence(
        'busy',
        server === null
          ? `The files are unpacked in a temporary container on ${node.hostname}.`
          : `The backup is loaded into an empty database in a temporary container on ${node.hostname}, without network access.`,
        'The container is removed afterward.',
      ),
      consequence('ok', 'Services and their data are not touched.'),
      ...roomOn(node, copy.bytes, asked.tools),
    ],
    confirm: `Test ${what}`,
    destructive: false,
    typedName: null,
    note: null,
  }
}

/** Loads the backup, records the result in its manifest, and returns a summary of its contents. */
export async function* runTest(
  plan: Plan,
  tools: BackupTools,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, string> {
  const host = await tools.nodeHost(plan.node.id, signal)
  try {
    const { holds } = yield* loadCopy(host, plan, null, tools, signal)
    await tools.copies.recordLoad(plan.copy, { holds })
    return holds
  } catch (error) {
    if (!signal.aborted) await tools.copies.recordLoad(plan.copy, { error })
    throw error
  }
}

/** Errors: `backup.notFound`, destination errors. */
export async function testCopy(wish: Wish, asked: Asked<BackupTools>): Promise<Accepted> {
  const { tools } = asked
  const plan = await testPlan(wish, asked)
  const { copy, node } = plan
  let holds = ''
  const step: Step = {
    title: `Load the backup on ${node.hostname}`,
    async *take(_, signal) {
      try {
        holds = yield* runTest(plan, tools, signal)
      } catch (error) {
        if (signal.aborted) return { state: 'stopped' }
        throw error
      }
      return { state: 'done', detail: holds }
    },
  }
  const closing = {
    done: () =>
      `The backup of ${copy.name} ${copy.empty === true || holdsNothing(holds) ? 'is empty' : 'can be restored'}: ${holds}`,
    standing: () => 'Services and their data were not touched',
  }
  return {
    target: { kind: 'volume', id: null, name: copy.name },
    follow: { kind: 'steps', run: (each, stop) => takeSteps([step], closing, each, stop) },
    warnings: [],
    undo: null,
    action: wish,
  }
}
