// Looks after images that nodes got without a registry, in one program at a time: a node that lost one, or joined later, gets it from
// here, or from a node that has it.
import { z } from 'zod'
import { appsOf } from '../../../shared/apps/appRecord.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { listed } from '../../core/actions/consequence.ts'
import type { Log } from '../../core/deps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { each } from '../../core/jobs/several.ts'
import { versionLabels } from './appSpec.ts'
import { copyImage, shippedName } from './shipImage.ts'

const atOnce = 4
/** Milliseconds. */
const lookingMs = 15_000
const copyingMs = 30 * 60_000

export interface ImagePlace {
  readonly tools: Pick<ActionTools, 'picture' | 'nodeHost' | 'imageRegistry' | 'unreached'>
  /** Nothing is copied there. */
  readonly readOnly: boolean
  /** Of a manager. */
  readonly engine: (signal: AbortSignal) => Promise<Engine>
}

/** The images that the apps of a swarm run, where their nodes have them from Swarmdeck. */
export async function tendImages(
  { readOnly, tools, engine }: ImagePlace,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  if (readOnly) return
  const { services, nodes } = await tools.picture(signal)
  const wanted = appsOf(services.values(), nodes.values()).flatMap(({ name, current, versions, next }) =>
    [versions.find(({ image }) => image === current), next?.version].flatMap((version) =>
      version?.image.startsWith(shippedName(name)) === true
        ? [{ app: name, image: version.image, label: versionLabels(name, version.commit) }]
        : [],
    ),
  )
  if (wanted.length === 0) return
  const unreached = tools.unreached()
  const held = new Map<SwarmNode, ReadonlySet<string>>()
  await each(
    [...nodes.values()].filter(({ id, state }) => state === 'ready' && !unreached.has(id)),
    atOnce,
    async (node) => {
      const digests = await digestsOn(node, tools, signal).catch(() => null)
      signal.throwIfAborted()
      if (digests !== null) held.set(node, digests)
    },
  )
  for (const { app, image, label } of wanted) {
    const having = [...held].filter(([, digests]) => digests.has(image)).map(([node]) => node)
    // Others may have been left out by the deploy: what was built for one platform runs on no other.
    const [from] = having
    const isFit = (node: SwarmNode): boolean =>
      from === undefined
        ? node.labels[label] !== undefined
        : node.os === from.os && node.architecture === from.architecture
    const lacking = [...held.keys()].filter(
      (node) => !having.includes(node) && node.availability === 'active' && isFit(node),
    )
    if (lacking.length === 0) continue
    const limit = AbortSignal.any([signal, AbortSignal.timeout(copyingMs)])
    const { missing } = await copyImage(
      { image, from: from ?? null, nodes: lacking, label },
      tools,
      engine,
      limit,
    )
    const names = listed(lacking.map(({ hostname }) => hostname))
    log(missing.length === 0 ? 'info' : 'warn', 'Nodes lacked the image of an app', {
      app,
      nodes: names,
      missing: listed(missing),
    })
  }
}

const images = z.array(z.looseObject({ RepoDigests: z.array(z.string()).nullish() }))

async function digestsOn(
  { id }: SwarmNode,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(lookingMs)])
  const request = { method: 'GET', path: '/images/json', about: 'the images' } as const
  const found = images.parse(
    await engineRequest(await (await nodeHost(id, limit)).engine(limit), request, limit),
  )
  return new Set(found.flatMap(({ RepoDigests: digests }) => digests ?? []))
}
