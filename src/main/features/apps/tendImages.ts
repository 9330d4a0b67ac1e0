// For apps without a registry, copies the image to nodes that lost it or joined later. The source is another node
// or the embedded registry. Runs only in the process that holds the lease.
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
const lookingMs = 15_000
const copyingMs = 30 * 60_000

export interface ImagePlace {
  readonly tools: Pick<ActionTools, 'picture' | 'nodeHost' | 'imageRegistry' | 'unreached'>
  readonly readOnly: boolean
  /** Returns a manager's engine. */
  readonly engine: (signal: AbortSignal) => Promise<Engine>
}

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
    // An image runs only on the platform it was built for, so the deploy may have skipped some nodes on purpose.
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
    log(missing.length === 0 ? 'info' : 'warn', 'Nodes were missing an app image', {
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
